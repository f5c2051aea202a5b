#!/usr/bin/env python3
"""A second reader of quorate's formats, written from docs/reference/formats.md and
src/wire/quorate.proto.  It checks the vectors beside it, and is no verifier for real logs:
it takes each outcome as logged.  Reads no clock; needs the command openssl.

usage: read.py FOLDER...
"""
import functools
import hashlib
import json
import struct
import subprocess
import sys
import tempfile
import time
from base64 import b64decode, b64encode
from pathlib import Path

FORMAT = 6


def need(holds, claim):
    if not holds:
        raise ValueError(f"not so: {claim}")


def sha(*parts):
    return hashlib.sha256(b"".join(parts)).digest()


def u(bits, n):
    return n.to_bytes(bits // 8, "big")


def b64(data):
    return b64encode(data).decode()


class Reader:
    def __init__(self, data):
        self.rest = data

    def take(self, n):
        need(n <= len(self.rest), "a length is within its data")
        out, self.rest = self.rest[:n], self.rest[n:]
        return out

    def u(self, bits):
        return int.from_bytes(self.take(bits // 8), "big")

    def text(self):
        return self.take(self.u(16))

    def varint(self):
        byte = self.u(8)
        return byte if byte < 128 else byte - 128 + (self.varint() << 7)


class Proto(dict):
    """A message: for each field's number, its values."""

    def __init__(self, data):
        r = Reader(data)
        while r.rest:
            field, wire = divmod(r.varint(), 8)
            need(wire <= 2, "a wire type is known")
            value = int.from_bytes(r.take(8), "little") if wire == 1 else r.varint()
            self.setdefault(field, []).append(r.take(value) if wire == 2 else value)

    def all(self, field):
        return self.get(field, [])

    def int(self, field):
        return self.get(field, [0])[0]

    def bytes(self, field):
        return self.get(field, [b""])[0]

    def sub(self, field):
        return Proto(self.bytes(field))


# ---- DER, and signatures ----------------------------------------------------

def der(tag, *parts):
    body = b"".join(parts)
    n = len(body)
    size = u(8, n) if n < 128 else b"\x81" + u(8, n) if n < 256 else b"\x82" + u(16, n)
    return u(8, tag) + size + body


def seq(*parts):
    return der(0x30, *parts)


def oid(hexadecimal):
    return der(6, bytes.fromhex(hexadecimal))


def content(r):
    _, n = r.take(2)
    return r.take(n if n < 128 else r.u(8 * (n - 128)))


def elements(sequence):
    r, out = Reader(content(Reader(sequence))), []
    while r.rest:
        out.append(der(r.rest[0], content(r)))
    return out


def date(s):
    text = time.strftime("%Y%m%d%H%M%SZ", time.gmtime(s)).encode()
    return der(0x17, text[2:]) if text < b"2050" else der(0x18, text)


def extension(name, value, critical=False):
    return seq(oid(name), der(1, b"\xff") if critical else b"", der(4, value))


def key_id(spki):
    return sha(content(Reader(elements(spki)[1]))[1:])[:20]


def pem(label, data):
    text = b64(data)
    lines = "".join(text[i:i + 64] + "\n" for i in range(0, len(text), 64))
    return f"-----BEGIN {label}-----\n{lines}-----END {label}-----\n".encode()


@functools.lru_cache(maxsize=None)
def openssl(words, **files):
    with tempfile.TemporaryDirectory() as folder:
        for name, data in files.items():
            Path(folder, name).write_bytes(data)
        return subprocess.run(["openssl", *words.split()], cwd=folder, capture_output=True)


def verify(what, spki, sig, data, digest="sha256"):
    words = "pkeyutl -verify -pubin -keyform DER -inkey key -sigfile sig -rawin -in data"
    done = openssl(words + (f" -digest {digest}" if digest else ""), key=spki, sig=sig, data=data)
    need(done.returncode == 0, f"the signature of {what} holds")


def verify_ed25519(what, key, sig, data):
    verify(what, seq(seq(oid("2b6570")), der(3, b"\0", key)), sig, data, None)


class Issuer:
    """On P-256, P-384 or RSA."""

    def __init__(self, cert):
        self.cert = cert
        self.subject, self.spki = elements(elements(cert)[0])[5:7]
        self.id = key_id(self.spki)
        p384 = oid("2b81040022") in elements(self.spki)[0]
        self.digest = "sha384" if p384 else "sha256"
        self.algorithm = seq(oid("2a8648ce3d040303" if p384 else "2a8648ce3d040302"))
        if oid("2a864886f70d010101") in elements(self.spki)[0]:
            self.algorithm = seq(oid("2a864886f70d01010b"), der(5))
        self.authority_key_id = extension("551d23", seq(der(0x80, self.id)))

    def signed(self, what, tbs, sig):
        verify(what, self.spki, sig, tbs, self.digest)
        return seq(tbs, self.algorithm, der(3, b"\0", sig))


# ---- Certificates and CRLs --------------------------------------------------

def serial_of(issue):
    parts = [u(8, issue.int(12))] + [issue.bytes(f) for f in (13, 14, 15, 16, 17)]
    if issue.int(3) == 4:
        parts += [u(8, issue.int(25)), issue.bytes(24), issue.bytes(27)]
    if 33 in issue:
        parts.append(u(64, issue.int(33)))
    h = sha(u(64, issue.int(23)), *(u(32, len(p)) + p for p in parts))
    return u(8, h[0] & 0x3F | 0x40) + h[1:16]


FIELDS = {b"C": ("550406", 0x13), b"ST": ("550408", 0x0C), b"L": ("550407", 0x0C), b"O": ("55040a", 0x0C),
          b"OU": ("55040b", 0x0C), b"CN": ("550403", 0x0C), b"emailAddress": ("2a864886f70d010901", 0x16)}


def subject_of(issue):
    fields = [line.split(b"=", 1) for line in issue.bytes(40).split(b"\n")[:-1]]
    fields += [(b"CN", issue.bytes(8))] if issue.bytes(8) else []
    fields.sort(key=lambda field: list(FIELDS).index(field[0]))
    return [der(0x31, seq(oid(FIELDS[name][0]), der(FIELDS[name][1], value))) for name, value in fields]


def tbs_certificate(issue, issuer):
    spki, subject, usages = issue.bytes(9), subject_of(issue), issue.int(26) or 3
    bits = issue.int(42) or (5 if oid("2a864886f70d010101") in elements(spki)[0] else 1)
    names = [der(tag, n) for f, tag in ((5, 0x86), (6, 0x82), (7, 0x87)) for n in issue.all(f)]
    names += [der(0x81, address) for address in issue.bytes(41).split(b",") if address]
    purposes = [oid(f"2b060105050703{n:02}") for b, n in ((1, 1), (2, 2), (8, 4), (16, 9)) if usages & b]
    extensions = [
        extension("551d13", seq(), True),  # basicConstraints
        extension("551d0f", der(3, u(8, 8 - bits.bit_length()), u(8, int(f"{bits:08b}"[::-1], 2))), True),  # keyUsage
        extension("551d25", seq(*purposes)),
        extension("551d0e", der(4, key_id(spki))),
        issuer.authority_key_id,
    ]
    if names:
        extensions.append(extension("551d11", seq(*names), not subject))
    if 28 in issue:
        url = der(0x86, issue.bytes(28), b"/ocsp")
        extensions.append(extension("2b06010505070101", seq(seq(oid("2b06010505073001"), url))))
    if 29 in issue:
        url = der(0x86, issue.bytes(29), f"/crl/{issuer.id.hex()}.crl".encode())
        extensions.append(extension("551d1f", seq(seq(der(0xA0, der(0xA0, url))))))
    return seq(der(0xA0, der(2, b"\2")), der(2, issue.bytes(1)), issuer.algorithm, issuer.subject,
               seq(date(issue.int(10)), date(issue.int(11))),
               seq(*subject),
               spki, der(0xA3, seq(*extensions)))


def tbs_cert_list(freeze, issuer, revoked):
    entries = [seq(der(2, serial), date(s), seq(extension("551d15", der(10, u(8, why)))) if why else b"")
               for (by, serial), (s, why) in sorted(revoked.items()) if by == issuer.id]
    number = der(2, u(freeze.int(2).bit_length() + 8, freeze.int(2)))
    return seq(der(2, b"\1"), issuer.algorithm, issuer.subject,
               date(freeze.int(3)), date(freeze.int(4)), seq(*entries) if entries else b"",
               der(0xA0, seq(issuer.authority_key_id, extension("551d14", number))))


# ---- The log ----------------------------------------------------------------

class Record:
    def __init__(self, index, row):
        r = Reader(row)

        def part():
            n = r.u(16)
            back = n and r.u(16)
            return row[-back:][:n] if back else r.take(n)

        self.index, self.row = index, row
        self.place, self.time_ms, self.outcome = r.u(64), r.u(64), r.u(8)
        r.take(32 * r.u(8))  # effect
        self.serial = part()
        if self.serial:
            _issuer, _identity, _pod, _profile, parent = (part() for _ in range(5))
            r.take(16 if parent else 8)
        else:
            r.take(1 + 8)
        self.entry = r.rest
        leaf = (u(8, FORMAT) + u(64, index) + sha(self.entry) + u(8, self.outcome)
                + sha(row[:-len(self.entry)]))
        self.hash = sha(b"\0", leaf)


def halves(records):
    k = 1 << (len(records) - 1).bit_length() - 1
    return records[:k], records[k:]


def tree_root(records):
    return records[0].hash if len(records) == 1 else sha(b"\1", *map(tree_root, halves(records)))


def tree_path(record, records):
    if len(records) == 1:
        return []
    left, right = halves(records)
    own, other = (left, right) if record in left else (right, left)
    return tree_path(record, own) + [tree_root(other)]


def head_text(name, size, root, state, chain, index, term, time_ms, mark):
    return (f"{name}\n{size}\n{b64(root)}\nstate {b64(state)}\ntrust {b64(chain)}\n"
            f"index {index}\nterm {term}\ntime {time_ms}\nmark {mark}\n").encode()


class Log:
    """What follows from the entries.  Each kind has a method, true if it changed trust."""

    def __init__(self, records):
        self.chain, self.time_ms, self.trust = bytes(32), 0, []
        self.level, self.api_keys, self.shared = FORMAT, {}, set()
        self.issuers, self.log_keys, self.members = {}, {}, {}
        self.issues, self.certs, self.revoked, self.frozen, self.crls = {}, {}, {}, {}, {}
        self.blocks, self.logouts, self.batches_due, self.imported = {}, set(), set(), []
        self.chains, self.listed, self.offline_crls, self.ordered = [], set(), [], {}
        self.recovery_cluster, self.level_8 = b"", set()
        self.each, self.lifted = {}, set()  # level 9: a name's blocks by ID; IDs lifted in advance
        self.bundles = {}  # trust domain: sequence, time of change, sightings
        kinds = {2: self.genesis, 3: self.issue, 4: self.admin, 6: self.freeze_crl, 7: self.sign_crl,
                 10: self.set_member, 11: self.withdraw, 13: self.responder, 15: self.logout, 25: self.share,
                 29: self.sighting}
        for place, record in enumerate(records):
            entry = Proto(record.entry)
            need(record.place == place, "the place of a record")
            (kind,) = set(entry) - {1, 16, 17, 18, 19}
            self.confirmations = [Proto(c) for c in entry.all(18)]
            self.mark, self.index, self.offline_ms = entry.int(9), record.index, entry.int(19)
            if record.outcome == 0:
                self.time_ms = max(self.time_ms, entry.int(16))
            need(record.time_ms == self.time_ms, "a record has the log's time")
            self.moves = False
            if record.outcome == 0 and kind == 27:
                self.import_batch(entry.bytes(27))
            elif record.outcome == 0 and kind == 28:
                self.offline_crl(entry.bytes(28))
            elif record.outcome == 0 and kind != 9 and kinds[kind](entry.sub(kind)):
                self.chain = sha(self.chain, u(64, record.index), u(64, self.time_ms), record.entry)
                self.trust.append(record)
                self.chains.append(self.chain)
                if not self.moves:
                    self.address_base = self.chain
            need(FORMAT <= entry.int(1) <= self.level, "an entry's format is at most the level")
        self.voters = {n: self.log_keys[n] for n, to in self.members.items() if to == 2}

    def add_issuer(self, cert, shared=False):
        issuer, (tbs, _, bits) = Issuer(cert), elements(cert)
        sig = bits[2 + (bits[1] & 0x7F if bits[1] > 0x80 else 0) + 1:]
        need(cert == self.root.signed("an issuer", tbs, sig), "an issuer has the root's algorithm")
        self.issuers[issuer.id] = issuer
        if shared:
            self.shared.add(issuer.id)

    def revoke(self, serial, reason):
        self.revoked.setdefault((self.issues[serial].bytes(2), serial), (self.time_ms // 1000, reason))

    def genesis(self, signed):
        g = signed.sub(1)
        self.name = g.bytes(1).decode() + "/quorate"
        self.root, node = Issuer(g.bytes(2)), g.sub(6)
        self.operators = {Proto(o).bytes(2) for o in g.all(4) + g.all(11)}
        self.note("administrators", 11 in g)
        self.set_policy(g.sub(8))
        sig = signed.sub(2).bytes(2) or signed.sub(2).bytes(3)
        need((len(sig) > 104) == (3 in signed.sub(2)), "a signature is in the field for its length")
        verify("genesis", self.root.spki, sig, b"quorate genesis v1\0" + signed.bytes(1), self.root.digest)
        self.crls[self.root.id] = g.bytes(3)
        self.log_keys[node.int(1)], self.members[node.int(1)] = node.bytes(7), 2
        self.api_keys[node.int(1)] = node.bytes(6)
        self.level = g.sub(9).int(1) or FORMAT
        for cert in g.all(7):
            self.add_issuer(cert)
        return True

    def note(self, field, present=True):
        if present:
            self.level_8.add(field)

    def set_policy(self, policy):
        self.recovery_cluster = policy.bytes(19)
        self.note("recovery_cluster", 19 in policy)

    def by_operator(self, what, by, data):
        need(by.bytes(1) in self.operators, f"{what} is an operator's")
        verify(what, by.bytes(1), by.bytes(2), data)

    def position(self, signed):
        """Verifies an envelope, and returns the chain value at which it applies."""
        data, chain, rebase = b"quorate admin v1\0" + signed.bytes(1), signed.sub(1).bytes(5), signed.sub(3)
        for by in signed[2]:
            self.by_operator("an envelope", Proto(by), data)
        if not rebase:
            return chain
        self.note("rebase")
        need(chain in self.chains, "a rebased envelope names an earlier chain value")
        self.by_operator("a rebase", rebase.sub(2), b"quorate rebase v1\0" + sha(data) + rebase.bytes(1))
        return rebase.bytes(1)

    def admin(self, signed):
        batch, position = signed.sub(1), self.position(signed)
        need(6 not in batch or len(batch[4]) == 16, "further commands follow the first 16")
        self.note("more", 6 in batch)
        for command in map(Proto, batch.all(4) + batch.all(6)):
            (kind,) = set(command) - {32}
            c = command.sub(kind)
            chain = self.address_base if kind == 19 else self.chain
            need(position == (b"" if kind in (5, 7, 11, 27, 29) else chain), "an envelope names the chain")
            self.moves = kind == 19
            if kind == 1:
                self.log_keys[c.int(1)], self.api_keys[c.int(1)] = c.bytes(7), c.bytes(6)
            elif kind == 17:
                self.set_level(batch.bytes(1), c.int(1))
            elif kind == 2:
                self.add_issuer(c.bytes(1), c.int(3))
            elif kind == 4:
                self.set_policy(c)
            elif kind == 6:
                self.operators.add(c.bytes(2))
            elif kind == 7 and c.int(1) == 1:
                self.revoke(c.bytes(2), c.int(4))
            elif kind == 7:
                self.block(c, batch.bytes(2))
            elif kind == 10:
                self.change_bundle(c.bytes(1))
            elif kind == 11:
                self.lift(c)
            elif kind == 29:
                need(c.int(1) in (r.index for r in self.trust), "an acknowledgment names a trust entry")
                self.note("acknowledge")
            elif kind == 30:
                self.custody(c, batch.bytes(5))
            elif kind == 27:
                self.batches_due.add(c.bytes(1))
        return 5 in batch

    def change_bundle(self, domain):
        self.bundles[domain] = self.bundles.get(domain, (0,))[0] + 1, self.time_ms, {}

    def sighting(self, s):
        sequence, changed_ms, seen = self.bundles[s.bytes(1)]
        need(s.int(4) == sequence, "a sighting names the bundle in force")
        roots = seen[s.int(2)] = sha(*map(sha, s.all(5)))
        numbers = b"".join(u(64, n) for n in (s.int(2), s.int(3), sequence, changed_ms, s.int(6)))
        verify("a sighting", self.api_keys[s.int(2)], s.bytes(7),
               b"quorate bundle sighting v1\0" + numbers + roots + s.bytes(1))
        if 2 * list(seen.values()).count(roots) > list(self.members.values()).count(2):
            self.change_bundle(s.bytes(1))
            self.note("sighting")

    def block(self, c, nonce):
        by, what, comment = c.int(1), c.bytes(3) or c.bytes(6), c.bytes(7)
        need(by in (2, 6, 7), "a revocation is by identity, namespace or cluster")
        row = u(8, by) + u(16, len(what)) + what + u(64, self.time_ms) + u(8, c.int(4))
        key = u(8, by) + sha(what)
        if nonce in self.lifted:
            need(self.offline_ms and by != 2, "a block that follows its lift is a journaled scope")
            return
        if self.level >= 9:
            need(not self.offline_ms, "no journaled block stands")
            self.each.setdefault(key, {})[nonce] = row[-9:] + u(8, len(comment)) + comment
        self.blocks.setdefault(key, row + (u(16, len(comment)) + comment if comment or self.level >= 8 else b""))
        if self.level >= 8:
            self.ordered[key] = u(64, self.index)
        for serial, issue in self.issues.items():
            if by == 2 and issue.bytes(5) == what:
                self.revoke(serial, c.int(4))

    def lift(self, c):
        key = u(8, c.int(1)) + sha(c.bytes(3) or c.bytes(6))
        need(8 not in c or u(64, c.int(8)) == self.ordered[key], "a lift names its block's entry")
        self.note("block_index", 8 in c)
        ids = {c.bytes(9)[at:at + 16] for at in range(0, len(c.bytes(9)), 16)}
        if self.offline_ms:
            need(ids and key not in self.blocks, "a journaled lift precedes its blocks")
            self.lifted |= ids
            return
        need(self.each.pop(key, {}).keys() <= ids or not ids, "a lift names every block")
        del self.blocks[key]

    def import_batch(self, batch):
        need(sha(batch) in self.batches_due, "a batch is authorized")
        r = Reader(batch)
        need(r.u(32) == len(batch), "a batch has its length")
        self.batches_due = self.batches_due - {sha(batch)} | {r.take(32)} - {bytes(32)}
        r.text()  # source
        while r.rest:
            kind, serial, _issuer, _key_id = r.u(8), r.text(), r.text(), r.text()
            validity = seq(date(r.u(64)), date(r.u(64)))
            r.u(8)  # reason
            *_, cert = (r.text() for _ in range(5))
            if kind == 1:
                tbs = elements(elements(cert)[0])
                need(content(Reader(tbs[1])).lstrip(b"\0") == serial and tbs[4] == validity,
                     "an imported item has the serial and validity of its certificate")
                self.imported.append(cert)

    def set_level(self, trust_domain, level):
        by = {c.int(1): c for c in self.confirmations}
        for n, key in self.api_keys.items():
            c = by[n]
            need(c.int(2) >= level and abs(c.int(3) - self.time_ms) <= 60000, "a member confirmed the level")
            verify("a confirmation", key, c.bytes(4), b"quorate level confirmation v1\0" + u(16, len(trust_domain))
                   + trust_domain + u(64, n) + u(32, c.int(2)) + u(64, c.int(3)))
        self.level = level

    def set_member(self, m):
        self.members[m.int(1)] = m.int(2)
        if m.int(2) == 2:
            h = m.sub(3)
            text = head_text(self.name, h.int(2), *map(h.bytes, (3, 4, 5)), *map(h.int, (1, 8, 6, 7)))
            verify_ed25519("a learner", self.log_keys[m.int(1)], m.bytes(4), text)
        return True

    def issue(self, m):
        serial, issuer = m.bytes(1), self.issuers[m.bytes(2)]
        need(serial == serial_of(m), "a serial follows from its record")
        cert = issuer.signed("a certificate", tbs_certificate(m, issuer), m.bytes(21))
        self.issues[serial] = m
        self.certs[serial] = b"".join(pem("CERTIFICATE", c) for c in (cert, issuer.cert, self.root.cert))

    def withdraw(self, m):
        self.revoke(m.bytes(1), m.int(2))

    def logout(self, m):
        need(len(m.bytes(1)) == 32 and m.int(2) <= self.time_ms // 1000 + 720, "a revoked Vault token")
        self.logouts.add(u(64, m.int(2)) + m.bytes(1))

    def freeze_crl(self, m):
        self.frozen[m.bytes(1), m.int(2)] = tbs_cert_list(m, self.issuers[m.bytes(1)], self.revoked)

    def sign_crl(self, m):
        tbs = self.frozen[m.bytes(1), m.int(2)]
        need(sha(tbs) == m.bytes(3), "a CRL has the hash that is logged")
        self.crls[m.bytes(1)] = self.issuers[m.bytes(1)].signed("a CRL", tbs, m.bytes(4))

    def offline_crl(self, crl):
        tbs, _, bits = elements(crl)
        *_, entries, extensions = elements(tbs)
        (issuer,) = (i for i in self.issuers.values() if i.authority_key_id in extensions)
        need(crl == issuer.signed("an offline CRL", tbs, content(Reader(bits))[1:]), "a CRL has its issuer's algorithm")
        before = elements(elements(self.crls[issuer.id])[0])
        this_update, next_update = elements(tbs)[3:5]
        need(elements(tbs)[:3] == before[:3] and this_update >= before[3] and next_update >= before[4],
             "an offline CRL is dated no earlier than the one before")
        self.listed.update((issuer.id, content(Reader(elements(e)[0]))) for e in elements(entries))
        self.crls[issuer.id] = crl
        self.offline_crls.append(crl)
        self.note("offline_crl")

    def custody(self, c, chain):
        def text(value):
            return u(16, len(value)) + value

        row = (c.bytes(1) + u(8, len(c.all(2))) + b"".join(map(text, c.all(2))) + u(8, c.int(3)) + u(64, c.int(4))
               + text(c.bytes(5)) + text(c.bytes(6)) + u(64, c.int(7)) + text(c.bytes(8)) + u(64, 0))
        verify("a custody", self.root.spki, c.bytes(9), b"quorate custody v1\0" + chain + row, self.root.digest)

    def share(self, m):
        verify_ed25519("a share", self.log_keys[m.int(2)], m.bytes(5),
                       b"quorate issuer share v1\0" + m.bytes(1) + u(64, m.int(2)) + u(64, m.int(3)) + m.bytes(4))

    def responder(self, m):
        verify_ed25519("a responder's key", self.log_keys[m.int(1)], m.bytes(3),
                       b"quorate responder key v1\0" + m.bytes(2))


# ---- State and heads --------------------------------------------------------

def state_rows(data):
    r, rows = Reader(data), {}
    while r.rest:
        table, key_len, value_len = r.u(8), r.u(16), r.u(32)
        key = r.take(key_len)
        rows[table, key] = r.take(value_len)
    return rows


def check_rows(log, rows):
    """The history is too short for any of these rows to expire."""
    blocks = {key: row + log.ordered.get(key, b"") for key, row in log.blocks.items()}
    for key, each in log.each.items():
        text = b"".join(nonce + fields for nonce, fields in each.items())
        blocks[key] += u(16, len(text)) + text
    policy, name = rows[max(key for key in rows if key[0] == 10)], log.recovery_cluster
    need(not name or policy.endswith(u(16, len(name)) + name), "the policy ends with the recovery cluster")
    for table, ours in ((16, blocks), (32, dict.fromkeys(log.logouts, b"")),
                        (40, dict.fromkeys(log.batches_due, b""))):
        need(ours == {key: value for (t, key), value in rows.items() if t == table},
             f"table {table} follows from the log")


def state_digest(rows):
    total = [0] * 1024
    for (table, key), value in rows.items():
        if table == 18:
            need(sha(value) in rows[17, key[:20]], "table 17 has the hashes of table 18")
        elif (table, key) not in ((1, b"scalars"), (1, b"digest")):
            seed = sha(u(8, table), u(32, len(key)), key, value)
            stream = openssl(f"enc -chacha20 -K {seed.hex()} -iv {'00' * 16} -in zeroes", zeroes=bytes(2048))
            total = [(a + b) % 65536 for a, b in zip(total, struct.unpack("<1024H", stream.stdout))]
    total = struct.pack("<1024H", *total)
    need(total == rows[1, b"digest"], "the rows add up to META digest")
    return sha(total)


def note_id(name, kind, key):
    return sha(name.encode(), b"\n", u(8, kind), key)[:4]


def check_head(log, text, sigs, cosigs):
    need(sigs.keys() == cosigs.keys() and 2 * len(sigs) > len(log.voters), "a majority signed")
    for n in sigs:
        verify_ed25519("a head", log.voters[n], sigs[n], text)
        verify_ed25519("a cosigner", log.voters[n], cosigs[n],
                       b"cosignature/v1\ntime %d\n" % (log.time_ms // 1000) + text)


def check_checkpoint(log, text, note):
    need(note.startswith(text + b"\n"), "a checkpoint has the head of the log")
    sigs, cosigs, signers = {}, {}, {}
    for n, key in log.voters.items():
        name = f"{log.name}/node/{n}"
        signers[f"— {log.name}", note_id(log.name, 1, key)] = sigs, n
        signers[f"— {name}", note_id(name, 4, key) + u(64, log.time_ms // 1000)] = cosigs, n
    for line in note[len(text) + 1:].decode().splitlines():
        name, data = line.rsplit(" ", 1)
        data = b64decode(data, validate=True)
        need((name, data[:-64]) in signers, "a signature is a voter's")
        found, n = signers[name, data[:-64]]
        found[n] = data[-64:]
    check_head(log, text, sigs, cosigs)


def parts(data):
    r = Reader(data)
    while r.rest:
        yield r.u(64), r.take(r.u(32))


def check(folder):
    file = {path.name: path.read_bytes() for path in folder.iterdir()}
    records = [Record(*part) for part in parts(file["log.bin"])]
    log = Log(records)
    need(file["root.pem"] == pem("CERTIFICATE", log.root.cert), "root.pem is the root of genesis")
    for path in folder.glob("cert-*.pem"):
        need(file[path.name] in log.certs.values(), f"{path.name} follows from the log")
    mesh = (crl for issuer, crl in log.crls.items() if issuer not in log.shared)
    crls = sorted((pem("X509 CRL", crl) for crl in mesh), key=file["crl.pem"].find)
    need(file["crl.pem"] == b"".join(crls), "crl.pem follows from the log")
    need(file.get("offline-crls.der", b"") == b"".join(log.offline_crls), "offline-crls.der is in the log")
    need(log.listed <= log.revoked.keys(), "the merge revoked what offline CRLs list")
    keys = [f"{log.name}+{note_id(log.name, 1, k).hex()}+{b64(u(8, 1) + k)}\n" for k in log.voters.values()]
    need(file["voters.txt"] == "".join(keys).encode(), "voters.txt follows from the log")
    trust = [{"index": r.index, "time_ms": r.time_ms, "entry": b64(r.entry)} for r in log.trust]
    need(json.loads(file["trust.json"])["entries"] == trust, "trust.json follows from the log")

    start = b"QSNAP002" + file["log.bin"]
    need(file["snapshot.bin"].startswith(start), "the snapshot begins with the log")
    rest = dict(parts(file["snapshot.bin"][len(start):]))
    need(list(rest) == [2**64 - 1, 0], "the snapshot ends with state and head")
    head, rows = json.loads(rest[0]), state_rows(rest[2**64 - 1])
    check_rows(log, rows)
    ours = {"tree_size": len(records), "root": tree_root(records),
            "state_digest": state_digest(rows), "chain": log.chain, "index": records[-1].index,
            "term": head["term"], "time_ms": log.time_ms, "mark": str(log.mark)}  # no record has a term
    for name, value in ours.items():
        need(head[name] == (value.hex() if isinstance(value, bytes) else value), f"the head has our {name}")
    text = head_text(log.name, *ours.values())
    check_head(log, text, *({s["node"]: b64decode(s[which]) for s in head["signatures"]}
                            for which in ("signature", "cosignature")))
    check_checkpoint(log, text, file["checkpoint.txt"])

    (r,) = (r for r in records if log.certs.get(r.serial) == file["cert-door.pem"])
    lines = ["c2sp.org/tlog-proof@v1", f"extra {b64(u(64, r.index) + r.row)}", f"index {r.place}",
             *map(b64, tree_path(r, records))]
    proof, _, note = file["door.tlog-proof"].partition(b"\n\n")
    need(proof == "\n".join(lines).encode(), "the proof follows from the log")
    check_checkpoint(log, text, note)
    return (f"level {log.level}, {len(records)} entries, {sum(r.outcome > 1 for r in records)} refused, {len(log.certs)} certificates,"
            f" {len(log.revoked)} revoked, {len(crls)} CRLs, {len(log.blocks)} blocks, {len(log.logouts)} logouts,"
            f" {len(log.imported)} imported; of level 8: {' '.join(sorted(log.level_8)) or 'nothing'};"
            f" {len(log.lifted)} lifted without a quorum; root {ours['root'].hex()}")


def check_log(folder):
    log = Log([Record(*part) for part in parts((folder / "log.bin").read_bytes())])
    need((folder / "root.pem").read_bytes() == pem("CERTIFICATE", log.root.cert), "root.pem is the root of genesis")
    return f"level {log.level}, {len(log.certs)} certificates"


def main(folders):
    """After --log, a folder has only log.bin and root.pem."""
    status, how = 0, check
    if folders[:1] == ["--log"]:
        how, folders = check_log, folders[1:]
    for folder in folders:
        try:
            print(f"{folder}: good: {how(Path(folder))}")
        except (ValueError, LookupError) as e:
            print(f"{folder}: bad: {e!r}")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) if sys.argv[1:] else __doc__)
