"""Keys with which an external program signs."""

from pathlib import Path

PROGRAM = Path(__file__).resolve().parent.parent / "kms" / "stand-in.sh"


def uri(w, file):
    return f"external:{w.folder / file}"


def new_key(w, name):
    file = w.folder / f"{name}.kms"
    w.tool("openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "group:P-256", "-out", file)
    return uri(w, file)
