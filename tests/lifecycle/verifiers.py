"""Other people's verifiers.  To add one, write a class with `verify` and list it below."""

import json
import re
import subprocess
from collections import defaultdict
from dataclasses import dataclass

from .envoy import Envoy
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


class OpenSSL:
    def __init__(self, world):
        self.folder = world.folder / "openssl"
        self.folder.mkdir()

    def verify(self, trust, chains, now):
        """For each chain, "" or the reason to refuse it, which says "revoked" if that is it."""
        (self.folder / "roots").write_text(trust.roots)
        (self.folder / "crls").write_text(trust.crls)
        leaves = defaultdict(list)
        for chain in chains:
            leaves[chain[1:]].append(chain[0])
        said = {}
        for above, group in leaves.items():
            said |= self.verify_group(trust, above, group, now)
        return [said[chain] for chain in chains]

    def verify_group(self, trust, above, leaves, now):
        words = ["openssl", "verify", "-no-CApath", "-no-CAstore", "-CAfile", "roots"]
        words += ["-attime", str(now), "-CRLfile", "crls"]
        words += ["-crl_check" if trust.leaf_only else "-crl_check_all"]
        if above:
            (self.folder / "above").write_text(pem_of(above))
            words += ["-untrusted", "above"]
        for i, leaf in enumerate(leaves):
            (self.folder / str(i)).write_text(leaf.pem)
            words.append(str(i))
        done = subprocess.run(words, cwd=self.folder, capture_output=True, text=True)
        good = set(done.stdout.splitlines())
        parts = re.split(r"^error (\d+): verification failed$", done.stderr, flags=re.M)
        errors = dict(zip(parts[1::2], parts[::2], strict=False))
        said = {}
        for i, leaf in enumerate(leaves):
            why = "; ".join(re.findall(r"^error \d+ at (.*)", errors.get(str(i), ""), re.M))
            said[(leaf, *above)] = "" if f"{i}: OK" in good else why or done.stderr or "no answer"
        return said

    def close(self):
        pass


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
        self.answers = defaultdict(dict)

    def parse(self, pem):
        return tuple(
            X509(**c | {key: tuple(c[key] or ()) for key in ("crl_urls", "ocsp_urls")})
            for c in self.all["Go"].ask(describe=pem)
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
