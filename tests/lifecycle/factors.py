"""The factors of a configuration.  A seed chooses one value of each; the simplest is first."""

from .installations import INSTALLATIONS
from .model import LEVELS

FACTORS = {
    "nodes": ["one", "two", "two-and-witness", "three"],
    "signatures": ["one", "two"],
    "root": ["self-signed", "corporate-anchor", "own-anchor", "adopted"],
    "keys": ["files", "pkcs11", "kms"],
    "seal-key": ["volume", "external"],  # of new nodes, unless they run a release before 1.2.0
    "window": ["off", "on"],
    "long-lived": ["off", "on"],
    "retention": ["off", "on"],
    "origin": ["new", *LEVELS],  # a release is one that tests/releases/build.sh builds
    "installation": list(INSTALLATIONS),
    "proxy": ["none", "working", "dead"],  # in the environment of commands and nodes
}
# What a seed chooses from.  The chart is slow, so a run has to ask for it.  Without it all
# addresses are loopback, which no proxy gets.
CHOICES = FACTORS | {"installation": ["data"]}
del CHOICES["proxy"]

# Values that cannot be combined.  Such a trust domain can still rotate to a corporate CA or KMS.
IMPOSSIBLE = [
    {"origin": "1.0.0", "root": "corporate-anchor"},
    {"origin": "1.0.0", "root": "own-anchor"},
    {"origin": "1.0.0", "root": "adopted"},
    {"origin": "1.0.0", "keys": "kms"},
    {"origin": "1.1.0", "keys": "kms"},
]


def possible(config):
    return not any(row.items() <= config.items() for row in IMPOSSIBLE)


def simplest():
    return {name: values[0] for name, values in FACTORS.items()}


def configuration(rng, fixed):
    for _ in range(1000):
        chosen = {name: rng.choice(values) for name, values in CHOICES.items()}
        config = simplest() | chosen | fixed
        if possible(config):
            return config
    raise ValueError(f"no configuration has {fixed}")
