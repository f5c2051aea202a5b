#!/usr/bin/env python3
"""Repeats a request on one connection, and prints each status until one is not 200.

usage: keep_asking.py ADDRESS HOST
"""

import http.client
import sys
import time

connection = http.client.HTTPConnection(sys.argv[1], 8000, timeout=20)
connection.connect()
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
except ConnectionError:
    print("closed")
