"""The ways in which one CA of a hierarchy differs from the ordinary."""

from .company import (
    ALT_NAME,
    AUTHORITY,
    BASIC,
    CLIENT,
    KEY_ID,
    LEVELS,
    NAMES,
    NUMBER,
    ORGANIZATION,
    P256,
    POINTS,
    PURPOSES,
    SCOPE,
    SERVER,
    TRUST_DOMAIN,
    USAGE,
    extension,
    name,
    point,
)
from .der import (
    BMP,
    FALSE,
    IA5,
    NULL,
    NUMERIC,
    PRINTABLE,
    TELETEX,
    TRUE,
    UNIVERSAL,
    UTF8,
    VISIBLE,
    date,
    integer,
    oid,
    rdn,
    seq,
    string,
    tlv,
)
from .keys import PKCS1, Scheme, openssl

TRAITS = {}  # {"LEVEL:NAME": a function that changes that CA}
BELOW, ABOVE = LEVELS[:2], LEVELS[1:]
PRIVATE, UUID = "1.3.6.1.4.1.32473.1", f"2.25.{2**127 + 5}"
POLICY, ANY_POLICY, POLICIES = oid(PRIVATE), oid("2.5.29.32.0"), "2.5.29.32"
URL, DIRECTORY = tlv(0x86, "http://127.0.0.1/other"), tlv(0xA4, seq(ORGANIZATION))
BER_TRUE, LONG_DATE = b"\x01\x01\x01", "%Y%m%d%H%M%SZ"


def add(label, *changes, at=LEVELS):
    for level in at:
        TRAITS[f"{level}:{label}"] = lambda ca: [change(ca) for change in changes]


def put(**fields):
    return lambda ca: vars(ca).update({k: v(ca) if callable(v) else v for k, v in fields.items()})


def ext(kind, value, flag=b""):
    """A space after the OID makes it a second extension of that kind."""
    return lambda ca: ca.extensions.update({kind: (value, flag)})


def crl_ext(kind, value, flag=b""):
    return lambda ca: ca.crl_extensions.update({kind: (value, flag)})


def of_child(change):
    return lambda ca: change(ca.child)


def either(label, kind, value, how=ext, at=LEVELS):
    add(label, how(kind, value), at=at)
    add(f"{label}-critical", how(kind, value, TRUE), at=at)


def fields():
    for label, n in {"zero": 0, "negative": -77, "21-bytes": 2**160, "40-bytes": 2**318}.items():
        add(f"serial-{label}", put(serial=integer(n)))
    add("serial-padded", put(serial=tlv(2, b"\0\x01")))
    for n in 1, 2, 4:
        add(f"version-{n}", put(version=tlv(0xA0, integer(n - 1)) if n > 1 else b""))
    add("version-1-bare", put(version=b"", extensions=lambda _: {}))
    add("issuer-unique-id", put(unique_ids=tlv(0x81, b"\0a")))
    add("subject-unique-id", put(unique_ids=tlv(0x82, b"\0a")))
    add("date-generalized", put(end=date(900, LONG_DATE)))
    add("date-9999", put(end=tlv(0x18, "99991231235959Z")))
    add("date-1960", put(start=tlv(0x17, "600101000000Z")))
    add("date-offset", put(end=date(900, "%y%m%d%H%M%S+0100")))
    add("date-fraction", put(end=date(900, "%Y%m%d%H%M%S.5Z")))
    add("date-no-seconds", put(end=date(900, "%y%m%d%H%MZ")))


def subjects():
    values = {
        "utf8": string("Büro"),
        "utf8-invalid": tlv(UTF8, b"B\xfcro"),
        "utf8-nul": string("a\0b"),
        "utf8-noncharacter": string("a\ufffe"),
        "utf8-surrogate": tlv(UTF8, b"\xed\xa0\x80"),
        "printable": string("A (b), c-d/e:f=g?'+.", PRINTABLE),
        "printable-ampersand": string("R&D *", PRINTABLE),
        "printable-underscore": string("A_B", PRINTABLE),
        "printable-at": string("a@b", PRINTABLE),
        "printable-latin": string("Büro", PRINTABLE),
        "teletex": string("Büro", TELETEX),
        "ia5": string("a_b", IA5),
        "ia5-latin": string("Büro", IA5),
        "bmp": string("Büro", BMP),
        "bmp-surrogates": string("\U0001f600", BMP),
        "bmp-noncharacter": string("\ufdd0", BMP),
        "numeric": string("1 2", NUMERIC),
        "numeric-letters": string("a", NUMERIC),
        "universal": string("a", UNIVERSAL),
        "visible": string("a", VISIBLE),
        "bits": tlv(3, b"\0a"),
        "sequence": seq(string("a")),
        "empty": string(""),
        "long": string("a" * 200),
    }
    more = {label: rdn("2.5.4.11", value) for label, value in values.items()}
    pair = seq(oid("2.5.4.7"), string("a")), seq(oid("2.5.4.8"), string("b"))
    more |= {
        "set": tlv(0x31, *pair),
        "unsorted-set": tlv(0x31, *pair[::-1]),
        "empty-set": tlv(0x31),
    }
    more["uuid-type"] = rdn(UUID, string("a"))
    more["email"] = rdn("1.2.840.113549.1.9.1", string("pki@corp.example", IA5))
    for label, part in more.items():
        add(f"subject-{label}", put(subject=lambda c, part=part: name(c.label, more=part)))
    add("subject-none", put(subject=seq()))
    add("subject-of-parent", put(subject=lambda c: c.parent.subject), at=BELOW)
    add("subject-of-root", put(subject=name("root")), at=["ours"])
    add("issuer-other-type", put(issuer=lambda c: name(c.parent.label, PRINTABLE)))
    add("issuer-other-case", put(issuer=lambda c: name(c.parent.label.upper())))
    add("issuer-more-spaces", put(issuer=lambda c: name(f" {c.parent.label} ")))


def authorities():
    """{label: an authority key identifier, as a function of the CA that it names}"""

    def serial(ca):
        return b"\x82" + ca.serial[1:]

    def issuer(ca):
        return tlv(0xA1, tlv(0xA4, ca.parent.subject))

    return {
        "none": lambda _: None,
        "empty": lambda _: seq(),
        "wrong": lambda _: seq(tlv(0x80, b"other")),
        "full": lambda c: seq(tlv(0x80, c.key_id), issuer(c), serial(c)),
        "by-serial": lambda c: seq(issuer(c), serial(c)),
        "wrong-serial": lambda c: seq(tlv(0x80, c.key_id), issuer(c), integer(5, 0x82)),
        "wrong-issuer": lambda c: seq(tlv(0x80, c.key_id), tlv(0xA1, DIRECTORY), serial(c)),
    }


def identifiers():
    for label, of in authorities().items():
        add(f"authority-{label}", ext(AUTHORITY, lambda c, of=of: of(c.parent)))
        add(f"crl-authority-{label}", crl_ext(AUTHORITY, of), at=ABOVE)
    add("key-id-none", ext(KEY_ID, None))
    for size in 1, 8, 32:
        add(f"key-id-{size}", put(key_id=lambda c, size=size: (2 * c.key_id)[:size]))
    add("key-id-of-parent", put(key_id=lambda c: c.parent.key_id), at=BELOW)


def usual_extensions():
    """Each also critical, twice, malformed, empty, and with bytes after its value."""
    access = seq(seq(oid("1.3.6.1.5.5.7.48.2"), URL))
    for label, kind, value in [
        ("basic", BASIC, seq(TRUE, integer(5))),
        ("usage", USAGE, tlv(3, b"\x01\x86")),
        ("key-id", KEY_ID, lambda c: tlv(4, c.key_id)),
        ("authority", AUTHORITY, lambda c: seq(tlv(0x80, c.parent.key_id))),
        ("purposes", PURPOSES, seq(SERVER, CLIENT)),
        ("alt-name", ALT_NAME, seq(tlv(0x82, "ca.corp.example"))),
        ("issuer-alt-name", "2.5.29.18", seq(URL)),
        ("names", NAMES, seq(tlv(0xA1, seq(tlv(0x82, "hr.example"))))),
        ("points", POINTS, lambda c: seq(seq(point(c.parent.url)))),
        ("freshest", "2.5.29.46", seq(seq(point(URL)))),
        ("policies", POLICIES, seq(seq(POLICY))),
        ("mappings", "2.5.29.33", seq(seq(POLICY, oid(PRIVATE + "0")))),
        ("inhibit-mapping", "2.5.29.36", seq(integer(0, 0x81))),
        ("inhibit-any", "2.5.29.54", integer(0)),
        ("access", "1.3.6.1.5.5.7.1.1", access),
        ("netscape-type", "2.16.840.1.113730.1.1", tlv(3, b"\0\x07")),
        ("private", PRIVATE, NULL),
    ]:
        either(label, kind, value)
        add(f"{label}-twice", ext(kind, value), ext(kind + " ", value))
        add(f"{label}-malformed", ext(kind, seq(NULL)))
        add(f"{label}-empty", ext(kind, seq()))
        add(f"{label}-trailing", ext(kind, lambda c, v=value: (v(c) if callable(v) else v) + NULL))


def odd_extensions():
    either("no-check", "1.3.6.1.5.5.7.48.1.5", NULL)
    either("ip-blocks", "1.3.6.1.5.5.7.1.7", seq(seq(tlv(4, b"\0\1"), seq(tlv(3, b"\0\x0a")))))
    either("template", "1.3.6.1.4.1.311.20.2", string("SubCA", BMP))
    add("netscape-email-only", ext("2.16.840.1.113730.1.1", tlv(3, b"\0\x01")))
    for label, kind in {
        "uuid": UUID,
        "31-bits": f"2.9.{2**31 - 1}",
        "32-bits": f"2.9.{2**31}",
    }.items():
        add(f"extension-{label}", ext(kind, NULL))
    add("flag-false", ext(PRIVATE, NULL, FALSE))
    add("flag-ber", ext(BASIC, seq(TRUE), BER_TRUE))
    add("basic-ber", ext(BASIC, seq(BER_TRUE)))
    add("basic-none", ext(BASIC, None))
    for n in 0, 1, 2, 3, 255, 256:
        add(f"path-length-{n}", ext(BASIC, seq(TRUE, integer(n)), TRUE))
    add("usage-none", ext(USAGE, None))
    for label, bits in {"no-crls": b"\2\4", "padded": b"\0\6\0", "dirty": b"\1\7"}.items():
        add(f"usage-{label}", ext(USAGE, tlv(3, bits), TRUE))
    add("purposes-server", ext(PURPOSES, seq(SERVER)))
    add("purposes-any", ext(PURPOSES, seq(oid("2.5.29.37.0"))))
    add("purposes-uuid", ext(PURPOSES, seq(SERVER, CLIENT, oid(UUID))))
    add("access-uuid", ext("1.3.6.1.5.5.7.1.1", seq(seq(oid(UUID), URL))))
    for label, value in {
        "directory": point(DIRECTORY),
        "relative": tlv(0xA0, b"\xa1" + ORGANIZATION[1:]),
        "reasons": point(URL) + tlv(0x81, b"\5\x60"),
        "crl-issuer": point(URL) + tlv(0xA2, DIRECTORY),
        "only-crl-issuer": tlv(0xA2, DIRECTORY),
        "spaces": point(tlv(0x86, "ldap:///CN=Example CA,DC=corp?x")),
    }.items():
        add(f"points-{label}", ext(POINTS, seq(seq(value))))


def policies():
    notice = seq(seq(oid("1.3.6.1.5.5.7.2.2"), seq(string("Büro", BMP))))
    add("policy-any", ext(POLICIES, seq(seq(ANY_POLICY))))
    add("policy-uuid", ext(POLICIES, seq(seq(oid(UUID)))))
    add("policy-notice", ext(POLICIES, seq(seq(POLICY, notice))))
    add("policy-repeated", ext(POLICIES, seq(seq(POLICY), seq(POLICY, notice))))
    add("mapping-of-any", ext("2.5.29.33", seq(seq(ANY_POLICY, POLICY))))
    add("mapping-to-any", ext("2.5.29.33", seq(seq(POLICY, ANY_POLICY))))
    add("inhibit-any-negative", ext("2.5.29.54", integer(-1)))
    add("inhibit-any-huge", ext("2.5.29.54", integer(2**70)))
    for n in -1, 0, 2, 3, 4, 5:
        add(f"explicit-policy-{n}", ext("2.5.29.36", seq(integer(n, 0x80))))


def general_names():
    texts = {
        0x82: {
            "dns": "corp.example",
            "dns-dot": ".corp.example",
            "dns-final-dot": "hr.example.",
            "dns-empty": "",
            "dns-wildcard": "*.hr.example",
            "dns-space": "hr example",
            "dns-latin": "büro.example",
            "dns-underscore": "a_b.example",
            "dns-two-dots": "a..example",
            "dns-hyphen": "a-.example",
            "dns-number": "10.0.0.1",
        },
        0x81: {
            "email": "pki@corp.example",
            "email-host": "corp.example",
            "email-parent": "example",
            "email-at": "@corp.example",
            "email-empty": "",
            "email-space": "p i@corp.example",
        },
        0x86: {
            "uri-host": TRUST_DOMAIN,
            "uri-parent": "corp.example",
            "uri-dot": ".corp.example",
            "uri-other": "hr.example",
            "uri-empty": "",
            "uri-ip": "10.0.0.1",
            "uri-urn": "urn:a:b",
            "uri": f"spiffe://{TRUST_DOMAIN}",
            "uri-space": "http://a b/",
            "uri-port": "http://a:b/",
            "uri-escape": "http://a/%zz",
            "uri-final-dot": "http://a./",
            "uri-to-ip": "http://10.0.0.1/",
            "uri-wildcard": "*.hr.example",
            "uri-underscore": "a_b.example",
            "uri-hyphen": "a-.example",
            "uri-label": "hr",
            "uri-number": "hr.1",
            "uri-full": "http://me@a.example:80/b c%20?%#d",
        },
        0x87: {
            "ip": b"\x7f\0\0\1",
            "net": b"\x7f\0\0\0\xff\0\0\0",
            "net-6": bytes(32),
            "net-holes": b"\x0a\0\0\0\xff\0\xff\0",
            "net-empty": b"",
        },
    }
    return {label: tlv(tag, v) for tag, rows in texts.items() for label, v in rows.items()} | {
        "directory": DIRECTORY,
        "directory-empty": tlv(0xA4, seq()),
        "directory-other": tlv(0xA4, name("other")),
        "directory-printable": tlv(0xA4, seq(rdn("2.5.4.10", string("EXAMPLE corp", PRINTABLE)))),
        "upn": tlv(0xA0, oid("1.3.6.1.4.1.311.20.2.3"), tlv(0xA0, string("@corp.example"))),
        "registered": oid(PRIVATE, 0x88),
    }


def names():
    def permit(base):
        needed = [tlv(0x82, "svc"), tlv(0x82, "localhost"), tlv(0x82, TRUST_DOMAIN)]
        return seq(tlv(0xA0, seq(base), *map(seq, needed)))

    def exclude(base):
        return seq(tlv(0xA1, seq(base)))

    known = general_names()
    unrelated = tlv(0x82, "hr.example")
    for label, one in known.items():
        named = ext(ALT_NAME, seq(one))
        add(f"alt-{label}", named)
        add(f"permit-{label}", ext(NAMES, permit(one)))
        add(f"exclude-{label}", ext(NAMES, exclude(one)))
        add(f"limit-above-{label}", ext(NAMES, exclude(unrelated)), of_child(named), at=ABOVE)
    for label in "dns", "email", "uri-host", "net", "directory", "upn", "registered":
        add(f"alt-{label}-critical", ext(ALT_NAME, seq(known[label]), TRUE))
        add(f"permit-{label}-critical", ext(NAMES, permit(known[label]), TRUE))
    add("exclude-directory-critical", ext(NAMES, exclude(known["directory-other"]), TRUE))
    for base, label in [
        ("dns", "dns"),
        ("email-host", "email"),
        ("email-parent", "email"),
        ("net", "ip"),
        ("net-6", "ip"),
        ("upn", "upn"),
        ("uri-host", "uri"),
    ]:
        named = of_child(ext(ALT_NAME, seq(known[label])))
        for how in permit, exclude:
            add(
                f"{how.__name__}-{base}-above-{label}",
                ext(NAMES, how(known[base])),
                named,
                at=ABOVE,
            )
    for label in "dns", "email", "uri-host", "directory":
        add(f"minimum-{label}", ext(NAMES, permit(known[label] + integer(0, 0x80))))
        add(f"maximum-{label}", ext(NAMES, permit(known[label] + integer(9, 0x81))))
    # quorate chooses its issuers' subjects to fit these, and Mesh does not.
    for label in "permit-directory-other", "exclude-directory", "exclude-directory-printable":
        del TRAITS[f"ours:{label}"]
    odd = put(trust_domain="a_b.corp.example"), ext(NAMES, permit(known["uri-dot"]))
    add("trust-domain-underscore", *odd, at=["ours"])
    add("permit-nothing", ext(NAMES, seq(tlv(0xA0), tlv(0xA1, seq(unrelated)))))


def without_null(key):
    usual = seq(oid(PKCS1 + "1"), NULL)
    _, found, bits = key.spki.partition(usual)
    return seq(seq(oid(PKCS1 + "1")), bits) if found else key.spki


def compressed(key):
    words = ["ec", "-pubout", "-outform", "DER", "-conv_form", "compressed"]
    return openssl(*words, stdin=key.pem) if key.family == "EC" else key.spki


def algorithms():
    kinds = {curve: f"EC group:{curve}" for curve in ("P-224", "P-384", "P-521", "secp256k1")}
    kinds |= {kind: kind for kind in ("RSA", "RSA-PSS", "ED25519", "ED448")}
    kinds |= {f"RSA-{n}": f"RSA rsa_keygen_bits:{n}" for n in (1536, 2047, 2052)}
    kinds |= {f"RSA-e{e}": f"RSA rsa_keygen_pubexp:{e}" for e in (3, 2**32 + 1, 2**34 + 1)}
    kinds |= {"explicit": f"{P256} encoding:explicit"}
    for label, kind in kinds.items():
        add(f"key-{label}", put(kind=kind), at=ABOVE)
    add("key-RSA-no-null", put(kind="RSA", respell_key=lambda _: without_null), at=ABOVE)
    add("key-compressed", put(respell_key=lambda _: compressed), at=ABOVE)
    schemes = {
        f"{label}-{digest}": (kind, Scheme(digest))
        for label, kind in [("P-256", P256), ("P-384", kinds["P-384"]), ("RSA", "RSA")]
        for digest in ("sha1", "sha224", "sha384", "sha512")
    } | {
        "P-521-sha512": (kinds["P-521"], Scheme("sha512")),
        "RSA-no-null": ("RSA", Scheme(other_null=True)),
        "P-256-null": (P256, Scheme(other_null=True)),
        "ED25519-null": ("ED25519", Scheme(other_null=True)),
        "pss": ("RSA", Scheme(salt=32)),
        "pss-sha384": ("RSA", Scheme("sha384", 48)),
        "pss-sha512": ("RSA", Scheme("sha512", 64)),
        "pss-salt-20": ("RSA", Scheme(salt=20)),
        "pss-salt-64": ("RSA", Scheme(salt=64)),
        "pss-other-mask": ("RSA", Scheme(salt=32, mask="sha384")),
        "pss-no-null": ("RSA", Scheme(salt=32, other_null=True)),
        "pss-trailer": ("RSA", Scheme(salt=32, trailer=tlv(0xA3, integer(1)))),
    }
    for label, (kind, scheme) in schemes.items():
        add(f"signs-{label}", put(kind=kind), of_child(put(scheme=scheme)), at=ABOVE)
        add(f"signs-itself-{label}", put(kind=kind, scheme=scheme), at=["root"])
        add(f"crl-{label}", put(kind=kind, crl_scheme=scheme), at=ABOVE)


def crls():
    def entry(*exts, serial=9):
        return put(entries=seq(seq(integer(serial), date(-2), seq(*exts) if exts else b"")))

    def reason(n, flag=b""):
        return extension("2.5.29.21", integer(n, 10), flag)

    rows = {
        "version-1": put(crl_version=b"", crl_extensions=lambda _: {}),
        "version-1-extensions": put(crl_version=b""),
        "no-extensions": put(crl_extensions=lambda _: {}),
        "issuer-other-type": put(crl_issuer=lambda c: name(c.label, PRINTABLE)),
        "dates-generalized": put(crl_dates=date(-1, LONG_DATE) + date(7, LONG_DATE)),
        "no-next-update": put(crl_dates=date(-1)),
        "number-none": crl_ext(NUMBER, None),
        "number-20-bytes": crl_ext(NUMBER, integer(2**159)),
        "number-21-bytes": crl_ext(NUMBER, integer(2**160)),
        "number-trailing": crl_ext(NUMBER, integer(7) + NULL),
        "authority-twice": crl_ext(AUTHORITY + " ", authorities()["full"]),
        "extension-uuid": crl_ext(UUID, NULL),
        "flag-false": crl_ext(PRIVATE, NULL, FALSE),
        "flag-ber": crl_ext(SCOPE, lambda c: seq(point(c.url)), BER_TRUE),
        "entries-empty": put(entries=seq()),
        "entry": entry(),
        "entry-negative": entry(serial=-9),
        "entry-long": entry(serial=2**200),
        "entry-no-extensions": entry(b""),
        "entry-private": entry(extension(PRIVATE, NULL)),
        "entry-uuid": entry(extension(UUID, NULL)),
        "entry-invalid-since": entry(extension("2.5.29.24", date(-3, LONG_DATE))),
        "entry-invalid-fraction": entry(extension("2.5.29.24", date(-3, "%Y%m%d%H%M%S.5Z"))),
        "entry-reason-twice": entry(reason(1), reason(1)),
        "entry-reason-critical": entry(reason(1, TRUE)),
    } | {f"entry-reason-{n}": entry(reason(n)) for n in (0, 6, 7, 8, 10, 11)}
    for label, change in rows.items():
        add(f"crl-{label}", change, at=ABOVE)
    for label, kind, value in [
        ("number", NUMBER, integer(0)),
        ("authority", AUTHORITY, authorities()["full"]),
        ("private", PRIVATE, NULL),
        ("freshest", "2.5.29.46", seq(seq(point(URL)))),
        ("scope", SCOPE, lambda c: seq(point(c.url))),
        ("scope-two-names", SCOPE + " ", lambda c: seq(point(URL, c.url))),
        ("scope-empty", SCOPE, seq()),
        ("scope-cas", SCOPE, seq(tlv(0x82, b"\xff"))),
        ("scope-named-cas", SCOPE, lambda c: seq(point(c.url), tlv(0x82, b"\xff"))),
        ("scope-false", SCOPE, lambda c: seq(point(c.url), tlv(0x81, b"\0"))),
    ]:
        either(f"crl-{label}", kind, value, crl_ext, ABOVE)


for family in (
    fields,
    subjects,
    identifiers,
    usual_extensions,
    odd_extensions,
    policies,
    names,
    algorithms,
    crls,
):
    family()
