"""Keys and signatures.  libcrypto signs in this process, because a campaign needs many."""

import ctypes
import functools
import subprocess
from contextlib import ExitStack
from dataclasses import dataclass

from lifecycle.libcrypto import Pointer, call, new

from .der import NULL, integer, oid, seq, tlv

PKCS1 = "1.2.840.113549.1.1."
# The last arcs of the digest, of RSA with it, and of ECDSA with it
DIGESTS = {
    "sha1": (None, 5, "1"),
    "sha224": (4, 14, "3.1"),
    "sha256": (1, 11, "3.2"),
    "sha384": (2, 12, "3.3"),
    "sha512": (3, 13, "3.4"),
}


def openssl(*words, stdin=None):
    return subprocess.run(["openssl", *words], input=stdin, capture_output=True, check=True).stdout


class Key:
    def __init__(self, kind):
        """kind: an algorithm of `openssl genpkey`, and its options."""
        self.family, *options = kind.split()
        words = [word for option in options for word in ("-pkeyopt", option)]
        self.pem = openssl("genpkey", "-algorithm", self.family, *words)
        self.spki = openssl("pkey", "-pubout", "-outform", "DER", stdin=self.pem)
        source = call("BIO_new_mem_buf", self.pem, len(self.pem), returns=Pointer)
        self.key = call("PEM_read_bio_PrivateKey", source, None, None, None, returns=Pointer)
        call("BIO_free", source)

    def sign(self, data, digest, options):
        with ExitStack() as owner:
            context, inner = new(owner, "EVP_MD_CTX"), Pointer()
            name = None if self.family.startswith("ED") else digest.encode()
            start = context, ctypes.byref(inner), name, None, None, self.key, None
            assert call("EVP_DigestSignInit_ex", *start) == 1
            for option, value in options.items():
                assert call("EVP_PKEY_CTX_ctrl_str", inner, option.encode(), value.encode()) > 0
            out, size = ctypes.create_string_buffer(1024), ctypes.c_size_t(1024)
            rest = ctypes.byref(size), data, ctypes.c_size_t(len(data))
            assert call("EVP_DigestSign", context, out, *rest) == 1
            return out.raw[: size.value]


@functools.cache
def key_of(kind, _holder):
    return Key(kind)


@dataclass(frozen=True)
class Scheme:
    """How something is signed.  What does not apply to the key's family is ignored."""

    digest: str = "sha256"
    salt: int | None = None  # for RSA-PSS
    mask: str | None = None
    other_null: bool = False  # NULL parameters where none are usual, and the reverse
    trailer: bytes = b""

    def is_pss(self, key):
        return key.family == "RSA-PSS" or (key.family == "RSA" and self.salt is not None)

    def identifier(self, key):
        null = NULL if key.family.startswith("RSA") != self.other_null else b""
        _, rsa, ecdsa = DIGESTS[self.digest]
        if not self.is_pss(key):
            names = {"RSA": f"{PKCS1}{rsa}", "EC": f"1.2.840.10045.4.{ecdsa}"}
            names |= {"ED25519": "1.3.101.112", "ED448": "1.3.101.113"}
            return seq(oid(names[key.family]), null)
        digest, mask = (
            seq(oid(f"2.16.840.1.101.3.4.2.{arc}" if arc else "1.3.14.3.2.26"), null)
            for arc, _, _ in (DIGESTS[self.digest], DIGESTS[self.mask or self.digest])
        )
        salt = b"" if self.salt == 20 else tlv(0xA2, integer(self.salt or 32))
        fields = tlv(0xA0, digest), tlv(0xA1, seq(oid(PKCS1 + "8"), mask)), salt, self.trailer
        return seq(oid(PKCS1 + "10"), seq(*fields))

    def sign(self, key, before, after):
        """A certificate or CRL, from the fields before and after its inner algorithm."""
        algorithm = self.identifier(key)
        data = seq(*before, algorithm, *after)
        pss = {"rsa_padding_mode": "pss", "rsa_pss_saltlen": str(self.salt or 32)}
        pss["rsa_mgf1_md"] = self.mask or self.digest
        signature = key.sign(data, self.digest, pss if self.is_pss(key) else {})
        return seq(data, algorithm, tlv(3, b"\0", signature))
