#!/usr/bin/env python3
"""Runs a command, and times how long a sidecar goes on serving a client.

usage: deny_watch.py ADDRESS CLIENT-FOLDER COMMAND...

Prints the milliseconds until a new connection gets a 403, and until one that was
open before gets a 403 or is closed.
"""

import http.client
import json
import ssl
import subprocess
import sys
import time

PATIENCE_S = 60

address, folder, *command = sys.argv[1:]
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
tls.check_hostname = False
tls.load_verify_locations(f"{folder}/chain.pem")
tls.load_cert_chain(f"{folder}/chain.pem", f"{folder}/key.pem")
tls.set_alpn_protocols(["istio-http/1.1"])


def connect():
    connection = http.client.HTTPSConnection(address, 8000, timeout=PATIENCE_S, context=tls)
    connection.connect()
    return connection


def is_served(connection):
    connection.request("GET", "/")
    response = connection.getresponse()
    body = response.read()
    if response.status not in (http.HTTPStatus.OK, http.HTTPStatus.FORBIDDEN):
        sys.exit(f"the sidecar answered {response.status}: {body!r}")
    return response.status == http.HTTPStatus.OK


kept = connect()
if not is_served(kept):
    sys.exit("the client is refused before the command")
probes = {
    "new_ms": lambda: is_served(connect()),
    "open_ms": lambda: is_served(kept) and kept.sock is not None,
}
times = {}
began = time.monotonic()
with subprocess.Popen(command, stdout=sys.stderr) as process:
    while len(times) < len(probes):
        if process.poll() or time.monotonic() > began + PATIENCE_S:
            sys.exit(f"the client is still served: {times}")
        time.sleep(0.02)
        for name, probe in probes.items():
            if name not in times and not probe():
                times[name] = round(1000 * (time.monotonic() - began))
print(json.dumps(times))
sys.exit(process.returncode)
