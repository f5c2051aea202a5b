"""Finds or builds the programs that only the slow lane needs."""

import shutil
import subprocess
from pathlib import Path

HERE = Path(__file__).resolve().parent


def why_no_pods():
    """Returns "" if this user can make the namespaces that pods need."""
    done = subprocess.run(["unshare", "--net", "--mount", "true"], capture_output=True, text=True)
    return done.stderr.strip()


def find_peers(given):
    if given:
        return given.resolve()
    folder = subprocess.check_output([HERE.parent / "mesh/peers.sh"], text=True).strip()
    return Path(folder) if folder else None


def build_webpki(tools):
    if not shutil.which("cargo"):
        print("skip lifecycle with rustls-webpki: needs cargo", flush=True)
        return None
    words = ["cargo", "build", "--quiet", "--release", "--locked", "--target-dir", tools / "cargo"]
    subprocess.run(words, cwd=HERE / "webpki", check=True)
    return tools / "cargo/release/lifecycle-webpki"


def prepare(options, chart):
    """Sets options.peers and options.webpki.  Returns "", or why the run must be skipped."""
    if chart and (why := why_no_pods()):
        return f"pods need a network of their own: {why}"
    if chart or options.slow:
        options.peers = find_peers(options.peers)
        if not options.peers:
            return "needs a newer Go, to build Kubernetes"
    options.webpki = build_webpki(options.tools) if options.slow else None
    return ""
