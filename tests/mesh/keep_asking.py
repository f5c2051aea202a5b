#!/usr/bin/env python3
"""Repeats a request on one connection, and prints each status until one is not 200.

usage: keep_asking.py ADDRESS[:PORT] HOST [FOLDER]

With FOLDER, it connects with its chain.pem and key.pem, and does not verify the server.
"""

import http.client
import ssl
import sys
import time

address, _, port = sys.argv[1].partition(":")
connection = http.client.HTTPConnection(address, int(port or 8000), timeout=20)
connection.connect()
for folder in sys.argv[3:]:
    tls = ssl._create_unverified_context()
    tls.load_cert_chain(f"{folder}/chain.pem", f"{folder}/key.pem")
    connection.sock = tls.wrap_socket(connection.sock)
connection.auto_open = 0
try:
    while True:
        connection.request("GET", "/", headers={"Host": sys.argv[2]})
        response = connection.getresponse()
        response.read()
        print(response.status, flush=True)
        if response.status != http.HTTPStatus.OK:
            break
        time.sleep(0.1)
except (ConnectionError, ssl.SSLEOFError, http.client.NotConnected):
    print("closed")
