#!/usr/bin/env python3
"""Fails with the fields of a feature level that no applied entry of these logs has.

usage: tests/releases/unused_fields.py LEVEL SNAPSHOT...
"""

import io
import sys
from pathlib import Path

import fields

PAYLOADS = {"genesis": "Genesis", "admin": "AdminBatch"}
STATE_PART = 2**64 - 1
PRUNED = 2**63
# Apply drops a batch proof before it stores the record.  history_8.sh finds them in the Raft logs.
NEVER_STORED = {"Entry.batch_proof"}


def number(stream, size):
    return int.from_bytes(stream.read(size), "big")


def varint(stream):
    byte = number(stream, 1)
    return byte if byte < 128 else byte - 128 + 128 * varint(stream)


def skip_part(row):
    length = number(row, 2)
    if length and not number(row, 2):
        row.read(length)
    return length


def entry_of(row):
    """Reads a RECORD row (docs/reference/formats/state.md).  Pruned or refused: no bytes."""
    leaf, _, outcome = number(row, 8), number(row, 8), number(row, 1)
    if leaf >= PRUNED or outcome:
        return b""
    row.read(32 * number(row, 1))
    if skip_part(row):
        *_, parent = (skip_part(row) for _ in range(5))
        row.read(16 if parent else 8)
    else:
        row.read(9)
    return row.read()


def entries(path):
    stream = io.BytesIO(Path(path).read_bytes().removeprefix(b"QSNAP002"))
    while number(stream, 8) not in (STATE_PART, 0):
        yield entry_of(io.BytesIO(stream.read(number(stream, 4))))


def used(schema, message, data, payload=None):
    """Yields (message, number) for each field in the data, at any depth."""
    stream = io.BytesIO(data)
    while tag := varint(stream):
        field, wire_type = divmod(tag, 8)
        name, kind = schema[message][field]
        kind = payload if name == "payload" else kind
        yield message, field
        value = number(stream, 8) if wire_type == 1 else varint(stream)
        inside = stream.read(value) if wire_type == 2 else b""
        if kind in schema:
            yield from used(schema, kind, inside, PAYLOADS.get(name))


def unused(level, paths):
    schema = dict(fields.releases())[level]
    seen = {f for path in paths for entry in entries(path) for f in used(schema, "Entry", entry)}
    for field, (name, since) in sorted(fields.field_levels().items()):
        if since == level and field not in seen and f"{field[0]}.{name}" not in NEVER_STORED:
            yield f"unused: {field[0]}.{name}"


if __name__ == "__main__":
    sys.exit("\n".join(unused(int(sys.argv[1]), sys.argv[2:])) or 0)
