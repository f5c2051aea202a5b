"""Other people's verifiers.  To add one, write a class with `verify` and list it below."""

import json
import subprocess
from collections import defaultdict
from dataclasses import dataclass

from .envoy import Envoy
from .libcrypto import OpenSSL
from .model import X509
from .violation import Violation


@dataclass(frozen=True)
class Trust:
    """What a verifier is configured with.  Roots and CRLs are PEM."""

    roots: str
    crls: str
    leaf_only: bool = False  # otherwise every certificate of a path needs a CRL


def pem_of(chain):
    return "".join(c.pem for c in chain)


class Go:
    def __init__(self, world):
        self.process = subprocess.Popen(
            [world.tools / "lifecycle-verify"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )

    def ask(self, **question):
        self.process.stdin.write(json.dumps(question).encode() + b"\n")
        self.process.stdin.flush()
        answer = json.loads(self.process.stdout.readline())
        if "error" in answer:
            raise Violation("L1", f"Go cannot parse what a node sent: {answer['error']}")
        return answer["result"]

    def verify(self, trust, chains, now):
        texts = [pem_of(chain) for chain in chains]
        return self.ask(
            roots=trust.roots, crls=trust.crls, leafOnly=trust.leaf_only, chains=texts, time=now
        )

    def close(self):
        self.process.communicate()


class Webpki:
    """rustls-webpki, as ztunnel configures it."""

    def __init__(self, world):
        self.w = world

    def verify(self, trust, chains, now):
        parts = [str(now), trust.roots, trust.crls, *map(pem_of, chains)]
        return self.w.tool(self.w.options.webpki, stdin="\0".join(parts).encode()).splitlines()

    def close(self):
        pass


VERIFIERS = {"OpenSSL": OpenSSL, "Go": Go}


def proxies(options):
    """The slow lane's verifiers.  They follow no URLs, so they get no long-lived certificates."""
    rows = [("Envoy", Envoy, options.slow), ("webpki", Webpki, options.webpki)]
    return {name: make for name, make, wanted in rows if wanted}


class Verifiers:
    """Asks every verifier, and asks again only if the question is new or the clock was moved."""

    def __init__(self, world):
        self.world = world
        wanted = VERIFIERS | proxies(world.options)
        self.all = {name: make(world) for name, make in wanted.items()}
        self.go = self.all["Go"]
        self.answers = defaultdict(dict)

    def parse(self, pem):
        return tuple(
            X509(**c | {key: tuple(c[key] or ()) for key in ("crl_urls", "ocsp_urls")})
            for c in self.go.ask(describe=pem)
        )

    def verdicts(self, trust, chains):
        """{chain: {verifier: "" or why it refuses}}"""
        model = self.world.model
        known = self.answers[trust, model.ahead_s]
        # A refusal for any reason but revocation may end by itself a second later.
        new = [
            chain
            for chain in dict.fromkeys(chains)
            if any(why and "revoked" not in why for why in known.get(chain, {"": "?"}).values())
        ]
        asked = VERIFIERS if trust.leaf_only else self.all
        for name in asked if new else ():
            said = self.all[name].verify(trust, new, int(model.now()))
            for chain, why in zip(new, said, strict=True):
                known.setdefault(chain, {})[name] = why
        return {chain: known[chain] for chain in chains}

    def close(self):
        for verifier in self.all.values():
            verifier.close()
