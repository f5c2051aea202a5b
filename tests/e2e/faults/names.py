"""Name servers and bad hosts for names.sh, inside its network namespace.

usage: names.py DIRECTORY NET

DIRECTORY/NAME lists a name's IPv4 addresses, and these words for faults:
silent, servfail, no-aaaa (never answered) and truncated (over UDP).
NET.53 answers, NET.54 never does, and NET.60 accepts TCP and says nothing.
"""

import select
import socket
import struct
import sys
from pathlib import Path

A = 1
RESPONSE, TRUNCATED, SERVFAIL, NXDOMAIN = 0x8180, 0x200, 2, 3


def answer(zone, query, *, udp):
    labels, at = [], 12
    while query[at]:
        labels.append(query[at + 1 : at + 1 + query[at]].decode())
        at += 1 + query[at]
    file, kind = zone / ".".join(labels), query[at + 2]
    words = file.read_text().split() if file.exists() else []
    flags, addresses = RESPONSE, []
    if "silent" in words or ("no-aaaa" in words and kind != A):
        return b""
    if not words:
        flags |= NXDOMAIN
    elif "servfail" in words:
        flags |= SERVFAIL
    elif "truncated" in words and udp:
        flags |= TRUNCATED
    elif kind == A:
        addresses = [socket.inet_aton(w) for w in words if w[0].isdigit()]
    head = query[:2] + struct.pack(">5H", flags, 1, len(addresses), 0, 0)
    records = (struct.pack(">3HIH", 0xC00C, A, 1, 5, 4) + a for a in addresses)
    return head + query[12 : at + 5] + b"".join(records)


def serve(zone, net):
    udp, dead = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
    _silent = [socket.create_server((f"{net}.60", p)) for p in (7700, 7701, 8444)]
    tcp = socket.create_server((f"{net}.53", 53))
    dead.bind((f"{net}.54", 53))
    udp.bind((f"{net}.53", 53))
    streams = []
    while True:
        for s in select.select([udp, tcp, *streams], [], [])[0]:
            if s is tcp:
                streams.append(s.accept()[0])
            elif s is udp:
                query, peer = s.recvfrom(512)
                if reply := answer(zone, query, udp=True):
                    s.sendto(reply, peer)
            elif size := s.recv(2):
                reply = answer(zone, s.recv(int.from_bytes(size, "big")), udp=False)
                s.sendall(struct.pack(">H", len(reply)) + reply)
            else:
                streams.remove(s)


serve(Path(sys.argv[1]), sys.argv[2])
