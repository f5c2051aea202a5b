"""Reads and writes objects in SoftHSM without quorate's code.

hsm_objects.py MODULE SLOT PIN uses LABEL
hsm_objects.py MODULE SLOT PIN cert|p384 DER-FILE HEX-ID LABEL [FLAG...]
"""

import sys
from ctypes import CDLL, Structure, byref, c_char_p, c_ulong
from pathlib import Path

CLASS, TOKEN, LABEL, VALUE, CERT_TYPE = 0, 1, 3, 0x11, 0x80
KEY_TYPE, SUBJECT, ID, EC_PARAMS = 0x100, 0x101, 0x102, 0x180
CERTIFICATE, PRIVATE_KEY, X509, EC = (bytes(c_ulong(n)) for n in (1, 3, 0, 3))
USES = {"decrypt": 0x105, "unwrap": 0x107, "sign": 0x108, "recover": 0x109, "derive": 0x10C}
FLAGS = {"extractable": 0x162, "always-authenticate": 0x202}
READ_WRITE, USER, TRUE = c_ulong(6), c_ulong(1), b"\1"
P384 = bytes.fromhex("06052b81040022")


class Attribute(Structure):
    _fields_ = (("type", c_ulong), ("value", c_char_p), ("length", c_ulong))


def template(values):
    rows = [Attribute(kind, value, len(value)) for kind, value in values.items()]
    return (Attribute * len(rows))(*rows), c_ulong(len(rows))


def call(function, *arguments):
    if result := getattr(module, function)(*arguments):
        sys.exit(f"{function}: {result:#x}")


def exists(values):
    found = c_ulong()
    call("C_FindObjectsInit", session, *template(values))
    call("C_FindObjects", session, byref(c_ulong()), c_ulong(1), byref(found))
    call("C_FindObjectsFinal", session)
    return found.value > 0


def uses(label):
    key = {CLASS: PRIVATE_KEY, LABEL: label.encode()}
    return " ".join(name for name, use in USES.items() if exists(key | {use: TRUE}))


def put(kind, file, hex_id, label, *flags):
    der = Path(file).read_bytes()
    values = {TOKEN: TRUE, ID: bytes.fromhex(hex_id), LABEL: label.encode()}
    values |= {FLAGS[flag]: TRUE for flag in flags}
    if kind == "cert":
        values |= {CLASS: CERTIFICATE, CERT_TYPE: X509, SUBJECT: b"0\0", VALUE: der}
    else:  # the scalar of a SEC 1 file
        values |= {CLASS: PRIVATE_KEY, KEY_TYPE: EC, EC_PARAMS: P384, VALUE: der[8:56]}
    call("C_CreateObject", session, *template(values), byref(c_ulong()))


path, slot, pin, verb, *rest = sys.argv[1:]
module, session = CDLL(path), c_ulong()
call("C_Initialize", None)
call("C_OpenSession", c_ulong(int(slot)), READ_WRITE, None, None, byref(session))
call("C_Login", session, USER, pin.encode(), c_ulong(len(pin)))
if verb == "uses":
    print(uses(*rest) or "none")
else:
    put(verb, *rest)
call("C_Finalize", None)
