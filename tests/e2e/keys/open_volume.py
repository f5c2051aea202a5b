#!/usr/bin/env python3
"""Prints each file of a volume that gives away a private key.  It needs the seal key to learn
what to search for, by docs/reference/formats/files.md.  All other keys follow from those.

usage: open_volume.py VOLUME DATA-DIRECTORY SEAL-KEY-IN-HEX
"""

import base64
import ctypes
import ctypes.util
import hmac
import os
import re
import sys
from pathlib import Path

sodium = ctypes.CDLL(ctypes.util.find_library("sodium"))
size = ctypes.c_ulonglong
# Any private key in PEM, and in DER those of SEC 1 and PKCS #1.
ANY_KEY = [rb"PRIVATE KEY-----", rb"\x30.\x02\x01\x01\x04\x20", rb"\x02\x01\x00\x02\x82..\x00"]


def opened(path, key):
    file = path.read_bytes()
    if not file.startswith((b"QSIGNER4", b"QNODEKY1")):
        return file
    out = ctypes.create_string_buffer(len(file) - 48)
    if sodium.crypto_aead_xchacha20poly1305_ietf_decrypt(
        out, None, None, file[32:], size(len(file) - 32), file[:8], size(8), file[8:32], key
    ):
        sys.exit(f"{path} does not open")
    return out.raw


def secrets(data, seal):
    seeds = opened(data / "signer/keys.sealed", seal)
    labels = [b"node files", b"key files", b"shared issuers", b"responder", b"p256"]
    derived = [hmac.digest(seeds[:32], label, "sha256") for label in labels]
    api = base64.b64decode(opened(data / "node/api.key", derived[0]).split(b"-----")[2])
    peer = opened(data / "node/mesh.key", derived[0])
    return [seal, seeds[:32], seeds[32:64], *derived, peer, api[36:68]]


def spellings(secret):
    yield from (secret, secret.hex().encode())
    yield from (base64.b64encode(secret[skip:])[:20] for skip in range(3))


def extents(path):
    """The databases are sparse."""
    with path.open("rb") as f:
        end = 0
        while True:
            try:
                start = os.lseek(f.fileno(), end, os.SEEK_DATA)
            except OSError:
                return
            end = os.lseek(f.fileno(), start, os.SEEK_HOLE)
            yield os.pread(f.fileno(), end - start, start)


def main(volume, data, seal):
    known = [re.escape(s) for x in secrets(Path(data), bytes.fromhex(seal)) for s in spellings(x)]
    patterns = [re.compile(p, re.DOTALL) for p in known + ANY_KEY]
    for path in sorted(p for p in Path(volume).rglob("*") if p.is_file()):
        bare = ".key" in path.name and path.stat().st_size == 32  # also of another node
        if bare or any(p.search(text) for text in extents(path) for p in patterns):
            print(path.relative_to(volume))


main(*sys.argv[1:])
