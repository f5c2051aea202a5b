"""An ordinary corporate hierarchy whose every field can be changed, and a mesh below it."""

import hashlib

from .der import TRUE, UTF8, date, integer, oid, rdn, seq, string, tlv
from .keys import Scheme, key_of

TRUST_DOMAIN = "mesh.corp.example"
LEVELS = ["ours", "issuing", "root"]
P256 = "EC group:P-256"
KEY_ID, USAGE, ALT_NAME, BASIC, NUMBER, SCOPE, NAMES, POINTS, AUTHORITY, PURPOSES = (
    f"2.5.29.{arc}" for arc in (14, 15, 17, 19, 20, 28, 30, 31, 35, 37)
)
SERVER, CLIENT = oid("1.3.6.1.5.5.7.3.1"), oid("1.3.6.1.5.5.7.3.2")
ORGANIZATION = rdn("2.5.4.10", string("Example Corp"))


def name(text, tag=UTF8, more=b""):
    return seq(ORGANIZATION, rdn("2.5.4.3", string(text, tag)), more)


def point(*names):
    return tlv(0xA0, tlv(0xA0, *names))


def extension(kind, value, flag=b""):
    return seq(oid(kind), flag, tlv(4, value))


def extensions(tag, table, owner):
    """table: {OID: (value, critical flag)}.  A value may be a function of the owner, or None."""
    rows = [(kind, v(owner) if callable(v) else v, flag) for kind, (v, flag) in table.items()]
    rows = [extension(*row) for row in rows if row[1] is not None]
    return tlv(tag, seq(*rows)) if rows else b""


class Holder:
    """A CA with its certificate and CRL, or a workload."""

    trust_domain = TRUST_DOMAIN

    def __init__(self, label, parent=None):
        self.label, self.parent, self.child = label, parent or self, None
        self.key_id = hashlib.sha256(label.encode()).digest()[:20]
        self.kind, self.owner, self.respell_key = P256, label, None
        self.version, self.serial = tlv(0xA0, integer(2)), tlv(2, b"\x40", self.key_id[:9])
        self.subject, self.issuer, self.unique_ids = name(label), None, b""
        self.start, self.end, self.scheme = date(-9), date(900), Scheme()
        self.url = tlv(0x86, f"http://127.0.0.1/{label}.crl")
        self.extensions = {
            BASIC: (seq(TRUE), TRUE),
            USAGE: (tlv(3, b"\x01\x06"), TRUE),
            KEY_ID: (lambda c: tlv(4, c.key_id), b""),
            AUTHORITY: (lambda c: seq(tlv(0x80, c.parent.key_id)), b""),
            POINTS: (parent and seq(seq(point(parent.url))), b""),
        }
        self.crl_version, self.crl_issuer, self.crl_scheme = integer(1), None, Scheme()
        self.crl_dates, self.entries = date(-1) + date(7), b""
        self.crl_extensions = {
            AUTHORITY: (lambda c: seq(tlv(0x80, c.key_id)), b""),
            NUMBER: (integer(7), b""),
        }

    @property
    def key(self):
        return key_of(self.kind, self.owner)

    def certificate(self):
        spki = self.respell_key(self.key) if self.respell_key else self.key.spki
        fields = [self.issuer or self.parent.subject, seq(self.start, self.end), self.subject]
        fields += [spki, self.unique_ids, extensions(0xA3, self.extensions, self)]
        return self.scheme.sign(self.parent.key, [self.version, self.serial], fields)

    def crl(self):
        fields = [self.crl_issuer or self.subject, self.crl_dates, self.entries]
        fields += [extensions(0xA0, self.crl_extensions, self)]
        return self.crl_scheme.sign(self.key, [self.crl_version], fields)


def hierarchy():
    root = Holder("root")
    issuing = root.child = Holder("issuing", root)
    ours = issuing.child = Holder("ours", issuing)
    return {"ours": ours, "issuing": issuing, "root": root}


class Mesh:
    """What quorate would put below the subordinate certificate, also where it refuses to."""

    def __init__(self, ours):
        self.root = Holder("ours")
        self.root.subject, self.root.key_id = ours.subject, ours.key_id
        self.issuer = Holder("issuer", self.root)
        self.issuer.extensions[BASIC] = seq(TRUE, integer(0)), TRUE
        identity = tlv(0x86, f"spiffe://{ours.trust_domain}/ns/shop/sa/cart")
        self.workload = self.leaf("workload", identity)
        self.revoked = self.leaf("revoked", identity)
        host = tlv(0x82, "istiod.istio-system.svc")
        self.server = self.leaf("server", host + tlv(0x87, b"\x7f\0\0\1"))
        self.issuer.entries = seq(seq(self.revoked.serial, date(-1)))

    def leaf(self, label, names):
        leaf = Holder(label, self.issuer)
        leaf.subject, leaf.owner = seq(), "workload"
        leaf.extensions |= {
            BASIC: (seq(), TRUE),
            USAGE: (tlv(3, b"\x07\x80"), TRUE),
            PURPOSES: (seq(SERVER, CLIENT), b""),
            ALT_NAME: (seq(names), TRUE),
        }
        return leaf
