#!/usr/bin/env python3
"""Prints each file below the PATHs that holds a secret, and exits with 1 if
there is one.  A secret is a private key's scalar, or any other file's longest
line; as it is, in hexadecimal, or in base64 at any alignment.

usage: sent_keys.py SECRET-FILE... -- PATH...
"""
import base64
import mmap
import os
import re
import subprocess
import sys


def secret_of(path):
    with open(path, "rb") as f:
        text = f.read()
    if b"-----BEGIN PRIVATE KEY" not in text:
        return max(text.split(b"\n"), key=len)
    dump = subprocess.run(["openssl", "pkey", "-in", path, "-noout", "-text"],
                          check=True, capture_output=True, text=True).stdout
    return bytes.fromhex(re.sub(r"[\s:]", "", dump.split("priv:")[1].split("pub:")[0]))[-31:]


def spellings(secret):
    yield from (secret, secret.hex().encode())
    for skip in range(3):  # short enough that one half is on a single line of PEM
        text = base64.b64encode(secret[skip:])
        yield from (text[:16], text[16:32])


def files_below(path):
    if not os.path.exists(path):
        sys.exit(f"there is no {path}")
    yield from [path] if os.path.isfile(path) else (
        f"{top}/{name}" for top, _, names in os.walk(path) for name in names)


def holds(path, needles):
    """The databases are sparse, so only their data is searched."""
    with open(path, "rb") as f, mmap.mmap(f.fileno(), 0, prot=mmap.PROT_READ) as data:
        end = 0
        while True:
            try:
                start = os.lseek(f.fileno(), end, os.SEEK_DATA)
            except OSError:
                return False
            end = os.lseek(f.fileno(), start, os.SEEK_HOLE)
            if any(data.find(n, start, end) >= 0 for n in needles):
                return True


gap = sys.argv.index("--")
wanted = [s for path in sys.argv[1:gap] for s in spellings(secret_of(path)) if len(s) >= 16]
found = [f for path in sys.argv[gap + 1:] for f in files_below(path)
         if os.path.isfile(f) and os.path.getsize(f) > 0 and holds(f, wanted)]
print(*found, sep="\n")
sys.exit(1 if found else 0)
