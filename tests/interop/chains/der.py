"""Writes DER, and also what only looks like it."""

import base64
import time

UTF8, NUMERIC, PRINTABLE, TELETEX, IA5, VISIBLE, UNIVERSAL, BMP = 12, 18, 19, 20, 22, 26, 28, 30
NULL, TRUE, FALSE = b"\x05\x00", b"\x01\x01\xff", b"\x01\x01\x00"


def tlv(tag, *parts):
    body = b"".join(p.encode("latin-1") if isinstance(p, str) else p for p in parts)
    size = len(body).to_bytes(max(1, (len(body).bit_length() + 7) // 8), "big")
    return bytes([tag] if len(body) < 0x80 else [tag, 0x80 + len(size)]) + size + body


def seq(*parts):
    return tlv(0x30, *parts)


def integer(n, tag=2):
    return tlv(tag, n.to_bytes(n.bit_length() // 8 + 1, "big", signed=True))


def oid(text, tag=6):
    first, second, *rest = map(int, text.split("."))
    body = []
    for arc in [40 * first + second, *rest]:
        shifts = range((max(arc.bit_length(), 1) - 1) // 7 * 7, -1, -7)
        body += [arc >> s & 0x7F | (0x80 if s else 0) for s in shifts]
    return tlv(tag, bytes(body))


def date(days, form="%y%m%d%H%M%SZ"):
    text = time.strftime(form, time.gmtime(time.time() + days * 86400))
    return tlv(0x18 if "%Y" in form else 0x17, text)


def string(text, tag=UTF8):
    codec = {UTF8: "utf-8", BMP: "utf-16-be", UNIVERSAL: "utf-32-be"}.get(tag, "latin-1")
    return tlv(tag, text.encode(codec))


def rdn(kind, value):
    return tlv(0x31, seq(oid(kind), value))


def pem(label, *items):
    bodies = (base64.encodebytes(der).decode() for der in items)
    return "".join(f"-----BEGIN {label}-----\n{b}-----END {label}-----\n" for b in bodies)
