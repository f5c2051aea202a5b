#!/usr/bin/env python3
"""A Kubernetes API server, as far as a node's ConfigMaps, deny policy and tokens need one.

usage: kube_server.py ADDRESS PORT DIRECTORY

It presents DIRECTORY/server.pem and has the namespaces pay and shop.  Each object that is
written appears as DIRECTORY/NAMESPACE.NAME.json.  Writes in a namespace wait while the file
DIRECTORY/NAMESPACE.slow exists, and are refused while DIRECTORY/NAMESPACE.refuses does.
It serves DIRECTORY/jwks as its signing keys.  Every token passes its TokenReview, but RBAC
forbids those reviews while DIRECTORY/tokenreviews.forbidden exists.
"""

import asyncio
import contextlib
import ctypes
import json
import ssl
import sys
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

HERE = Path(sys.argv[3])
DATA, HEADERS, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 4, 6, 8  # RFC 9113, section 6
END_STREAM, ACK, END_HEADERS = 1, 1, 4
FRAME_MAX = 16384
NGHTTP2 = ctypes.CDLL("libnghttp2.so.14")  # for HPACK
INFLATED_ALL, INFLATED_ONE = 1, 2
WRITES = [("namespaces", {"metadata": {"name": name}}) for name in ("pay", "shop")]


class Field(ctypes.Structure):
    _fields_ = (
        ("name", ctypes.c_void_p),
        ("value", ctypes.c_void_p),
        ("name_len", ctypes.c_size_t),
        ("value_len", ctypes.c_size_t),
        ("flags", ctypes.c_uint8),
    )


def inflate(inflater, block):
    fields, field, flags = {}, Field(), ctypes.c_int()
    while not flags.value & INFLATED_ALL:
        size = ctypes.c_size_t(len(block))
        used = NGHTTP2.nghttp2_hd_inflate_hd2(
            inflater, ctypes.byref(field), ctypes.byref(flags), block, size, 1
        )
        assert used >= 0
        block = block[used:]
        if flags.value & INFLATED_ONE:
            name = ctypes.string_at(field.name, field.name_len).decode()
            fields[name] = ctypes.string_at(field.value, field.value_len).decode()
    NGHTTP2.nghttp2_hd_inflate_end_headers(inflater)
    return fields


def written(resource, query, after=0):
    """The versions of objects that a list or watch selects, from the oldest."""
    name = query.get("fieldSelector", [""])[0].partition("=")[2]
    return [o for r, o in WRITES[after:] if r == resource and name in ("", o["metadata"]["name"])]


def current(resource, query):
    versions = written(resource, query)
    return {(o["metadata"].get("namespace"), o["metadata"]["name"]): o for o in versions}


def status(code, message):
    return code, {"kind": "Status", "apiVersion": "v1", "code": code, "message": message}


async def write(namespace, resource, name, new):
    while (HERE / f"{namespace}.slow").exists():
        await asyncio.sleep(0.02)
    if (HERE / f"{namespace}.refuses").exists():
        return status(403, "a policy of the namespace forbids it")
    old = current(resource, {}).get((namespace, name))
    version = old and old["metadata"]["resourceVersion"]
    if new["metadata"].get("resourceVersion", version) != version:
        return status(409, "the object has been modified")
    fields = {"f:data": {f"f:{key}": {} for key in new.get("data", {})}}
    managers = [{"manager": "quorate", "fieldsV1": fields}]
    new["metadata"].update(namespace=namespace, resourceVersion=version, managedFields=managers)
    if new != old:
        new["metadata"]["resourceVersion"] = str(len(WRITES) + 1)
        WRITES.append((resource, new))
        (HERE / "new").write_text(json.dumps(new))
        (HERE / "new").replace(HERE / f"{namespace}.{name}.json")
    return 200, new


class Stream:
    def __init__(self, writer, number, fields):
        self.writer, self.number, self.fields, self.body = writer, number, fields, b""

    def begin(self, code):
        fields = ((b":status", b"%d" % code), (b"content-type", b"application/json"))
        block = b"".join(bytes([0, len(k)]) + k + bytes([len(v)]) + v for k, v in fields)
        send(self.writer, HEADERS, END_HEADERS, self.number, block)

    def add(self, value):
        text = json.dumps(value).encode() + b"\n"
        for at in range(0, len(text), FRAME_MAX):
            send(self.writer, DATA, 0, self.number, text[at : at + FRAME_MAX])

    async def watch(self, resource, query):
        seen = int(query["resourceVersion"][0])
        self.begin(200)
        for _ in range(int(query["timeoutSeconds"][0]) * 20):
            for one in written(resource, query, seen):
                self.add({"type": "MODIFIED", "object": one})
            seen = len(WRITES)
            await asyncio.sleep(0.05)

    async def result(self, path, query):
        if self.fields[":method"] in ("PATCH", "PUT"):
            return await write(*path[-3:], json.loads(self.body))
        if path[-1] == "tokenreviews":
            if (HERE / "tokenreviews.forbidden").exists():
                return status(403, "tokenreviews.authentication.k8s.io is forbidden")
            return 201, {"kind": "TokenReview", "status": {"authenticated": True}}
        if path[-1] == "jwks" and (HERE / "jwks").exists():
            return 200, json.loads((HERE / "jwks").read_text())
        if path[-1] not in ("namespaces", "configmaps", "authorizationpolicies"):
            return status(404, "the server could not find the requested resource")
        items = list(current(path[-1], query).values())
        return 200, {"metadata": {"resourceVersion": str(len(WRITES))}, "items": items}

    async def answer(self):
        url = urlsplit(self.fields[":path"])
        path, query = url.path.split("/"), parse_qs(url.query)
        if "watch" in query:
            await self.watch(path[-1], query)
        else:
            code, value = await self.result(path, query)
            self.begin(code)
            self.add(value)
        send(self.writer, DATA, END_STREAM, self.number)


def send(writer, kind, flags, stream, payload=b""):
    head = len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big")
    writer.write(head + payload)


async def serve(reader, writer, tasks):
    inflater, streams = ctypes.c_void_p(), {}
    NGHTTP2.nghttp2_hd_inflate_new(ctypes.byref(inflater))
    await reader.readexactly(24)  # the preface
    send(writer, SETTINGS, 0, 0)
    send(writer, WINDOW_UPDATE, 0, 0, (1 << 30).to_bytes(4, "big"))
    while True:
        head = await reader.readexactly(9)
        kind, flags, number = head[3], head[4], int.from_bytes(head[5:], "big")
        payload = await reader.readexactly(int.from_bytes(head[:3], "big"))
        if kind in (SETTINGS, PING) and not flags & ACK:
            send(writer, kind, ACK, 0, payload if kind == PING else b"")
        elif kind == HEADERS:
            streams[number] = Stream(writer, number, inflate(inflater, payload))
        elif kind == DATA:
            streams[number].body += payload
        if kind in (HEADERS, DATA) and flags & END_STREAM:
            tasks.append(asyncio.create_task(streams.pop(number).answer()))


async def connected(reader, writer):
    tasks = []
    with contextlib.suppress(asyncio.IncompleteReadError, OSError):
        await serve(reader, writer, tasks)
    for task in tasks:
        task.cancel()
    writer.close()


async def main():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(HERE / "server.pem")
    context.set_alpn_protocols(["h2"])
    server = await asyncio.start_server(connected, sys.argv[1], int(sys.argv[2]), ssl=context)
    await server.serve_forever()


asyncio.run(main())
