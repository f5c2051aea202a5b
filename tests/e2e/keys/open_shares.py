#!/usr/bin/env python3
"""Prints whether a data directory and a backup together give a shared issuer's key.

It tries every key of the directory on every sealed box, by docs/reference/formats.

usage: open_shares.py DIR BACKUP ISSUER.pem
"""

import ctypes
import ctypes.util
import hmac
import re
import ssl
import struct
import subprocess
import sys
from hashlib import sha512
from pathlib import Path

sodium = ctypes.CDLL(ctypes.util.find_library("sodium"))
ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551  # of P-256
size = ctypes.c_ulonglong


def signer_seeds(folder):
    file, key = (folder / "keys.sealed").read_bytes(), (folder / "seal.key").read_bytes()
    out = ctypes.create_string_buffer(len(file))
    if sodium.crypto_aead_xchacha20poly1305_ietf_decrypt(
        out, None, None, file[32:], size(len(file) - 32), file[:8], size(8), file[8:32], key
    ):
        sys.exit("keys.sealed does not open")
    return out.raw[:32], out.raw[32:64]


def opened(boxes, key):
    public, out = ctypes.create_string_buffer(32), ctypes.create_string_buffer(32)
    sodium.crypto_scalarmult_base(public, key)
    unseal = sodium.crypto_box_seal_open
    return {out.raw for box in boxes if unseal(out, box, size(80), public, key) == 0}


def public_key(seed):
    wide = hmac.digest(seed, b"quorate issuer key\0\0\1", "sha512")
    scalar = (int.from_bytes(wide, "big") % (ORDER - 1) + 1).to_bytes(32, "big")
    der = bytes.fromhex(f"30310201010420{scalar.hex()}a00a06082a8648ce3d030107")
    command = ["openssl", "ec", "-inform", "DER", "-pubout", "-outform", "DER"]
    return subprocess.run(command, input=der, capture_output=True, check=True).stdout


def main(folder, backup, issuer):
    issuer_seed, log_seed = signer_seeds(folder / "signer")
    log_key = sha512(log_seed).digest()[:32]
    # Any protobuf field of 80 bytes.
    boxes = set(re.findall(rb"\x50(?=(.{80}))", backup.read_bytes(), re.S))
    boxes |= {file.read_bytes() for file in folder.glob("node/wrap-*.sealed")}
    seeds = opened(boxes, log_key)
    seeds = seeds.union(*(opened(boxes, key) for key in seeds))
    own = hmac.digest(issuer_seed, b"shared issuers", "sha256")
    seeds |= {hmac.digest(own, struct.pack(">IQ", 1, n), "sha256") for n in range(6)}
    cert = ssl.PEM_cert_to_DER_cert(issuer.read_text())
    print("yes" if any(public_key(seed) in cert for seed in seeds) else "no")


main(*map(Path, sys.argv[1:]))
