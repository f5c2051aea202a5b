"""OpenSSL's verifier, called as `openssl verify` calls it, without a process for each question."""

import base64
import ctypes
import re
from contextlib import ExitStack
from ctypes import c_char_p, c_int, c_long, c_void_p

from .violation import Violation

CRL_CHECK, CRL_CHECK_ALL = 0x4, 0x8  # X509_V_FLAG_*
LIBRARY = ctypes.CDLL("libcrypto.so.3")


class Pointer(c_void_p):
    """ctypes would turn a plain c_void_p into a number, and pass that on as a C int."""


def call(name, *arguments, returns=c_int):
    function = getattr(LIBRARY, name)
    function.restype = returns
    return function(*arguments)


def new(owner, kind, constructor="new"):
    made = call(f"{kind}_{constructor}", returns=Pointer)
    owner.callback(call, f"{kind}_free", made)
    return made


def stack_of(owner, items):
    stack = new(owner, "OPENSSL_sk", "new_null")
    for item in items:
        call("OPENSSL_sk_push", stack, item)
    return stack


def verdict(context):
    if call("X509_verify_cert", context) == 1:
        return ""
    call("ERR_clear_error")  # Python's ssl module reads the same queue
    error = c_long(call("X509_STORE_CTX_get_error", context))
    why = call("X509_verify_cert_error_string", error, returns=c_char_p).decode()
    return f"depth {call('X509_STORE_CTX_get_error_depth', context)}: {why}"


class OpenSSL:
    def __init__(self, _):
        self.parsed = {}

    def parse(self, kind, pem):
        for text in re.findall(r"-----\n([^-]+)-----END", pem):
            if (kind, text) not in self.parsed:
                der = base64.b64decode(text)
                source = ctypes.byref(c_char_p(der)), c_long(len(der))
                if not (item := call(f"d2i_{kind}", None, *source, returns=Pointer)):
                    raise Violation("L1", f"OpenSSL cannot parse the {kind} {text}")
                self.parsed[kind, text] = item
            yield self.parsed[kind, text]

    def verify(self, trust, chains, now):
        """For each chain, "" or the reason to refuse it, which says "revoked" if that is it."""
        with ExitStack() as owner:
            store, said = new(owner, "X509_STORE"), []
            for root in self.parse("X509", trust.roots):
                call("X509_STORE_add_cert", store, root)
            flags = CRL_CHECK if trust.leaf_only else CRL_CHECK | CRL_CHECK_ALL
            call("X509_STORE_set_flags", store, c_long(flags))
            crls = stack_of(owner, self.parse("X509_CRL", trust.crls))
            for chain in chains:
                leaf, *above = self.parse("X509", "".join(c.pem for c in chain))
                context = new(owner, "X509_STORE_CTX")
                call("X509_STORE_CTX_init", context, store, leaf, stack_of(owner, above))
                call("X509_STORE_CTX_set0_crls", context, crls)
                call("X509_STORE_CTX_set_time", context, c_long(0), c_long(now))
                said.append(verdict(context))
            return said

    def close(self):
        for (kind, _), item in self.parsed.items():
            call(f"{kind}_free", item)
