#!/usr/bin/env python3
"""A long link between nodes on loopback: delay.py FILE ADDRESS...

Nodes that preload tests/e2e/relay.c dial their peers through this program.  FILE has
the round trip in milliseconds, and is read again on SIGHUP.  Only bytes are delayed:
TCP's handshake and congestion window stay those of loopback.
"""

import contextlib
import ipaddress
import pathlib
import queue
import signal
import socket
import sys
import threading
import time

PEER_PORTS = (7700, 7701)
RELAYS = 2 << 8  # as in relay.c


def spawn(function, *args):
    threading.Thread(target=function, args=args, daemon=True).start()


class Link:
    one_way_s = 0.0

    def listen(self, listener, node):
        while True:
            near, (source, _) = listener.accept()
            try:
                far = socket.create_connection(node, source_address=(source, 0))
            except OSError:
                near.close()
                continue
            for reader, writer in (near, far), (far, near):
                writer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                line = queue.SimpleQueue()
                spawn(self.receive, reader, line)
                spawn(deliver, line, writer)

    def receive(self, reader, line):
        with contextlib.suppress(OSError):
            while data := reader.recv(1 << 16):
                line.put((time.monotonic() + self.one_way_s, data))
        line.put(None)


def deliver(line, writer):
    with contextlib.suppress(OSError):
        for due, data in iter(line.get, None):
            if (wait_s := due - time.monotonic()) > 0:
                time.sleep(wait_s)
            writer.sendall(data)
        writer.shutdown(socket.SHUT_RDWR)


def main(file, *addresses):
    link = Link()
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGHUP])
    for address in addresses:
        relay = str(ipaddress.ip_address(address) + RELAYS)
        for port in PEER_PORTS:
            spawn(link.listen, socket.create_server((relay, port)), (address, port))
    while True:
        link.one_way_s = float(pathlib.Path(file).read_text()) / 2000
        signal.sigwait([signal.SIGHUP])


main(*sys.argv[1:])
