"""docs/how-to/federation.md."""

from ..commands import change, do
from ..model import Federation
from ..partner import ENDPOINT_ID, NAME, Partner, roots_in


def can_add(m):
    now = m.federation and m.federation.profile
    profiles = [p for p in ("https_spiffe", "https_web") if p != now]
    return m.whole() and m.level >= 8 and m.can_federate and {"profile": profiles}


def add(w, profile):
    """The partner gets a first bundle only once, and polls until the history ends."""
    p = w.partner = w.partner or Partner(w)
    p.ours = p.ours or do(w, "bundle", "--format", "spiffe").json()
    p.serve(profile)
    words = ["--ca-file", "partner-web.pem"]
    if profile == "https_spiffe":
        (w.folder / "partner.json").write_bytes(p.server.files["/"])
        words = ["--endpoint-id", ENDPOINT_ID, "--bundle", "partner.json", "--replace-roots"]
    change(w, "federate", "add", NAME, "--url", p.url, "--profile", profile, *words)
    w.model.federation = Federation(profile, roots_in(p.bundle))


def can_rotate(m):
    """A partner publishes a root long enough before it uses it."""
    f = m.federation
    return bool(f and (len(f.served) == 1 or f.served == f.agreed))


def rotate(w):
    """The partner publishes its next root, or changes to it and drops the previous one."""
    p, f = w.partner, w.model.federation
    if len(p.roots) == 1:
        p.add_root()
    else:
        p.publish(p.roots[1:])
        p.serve(f.profile)
    f.served = roots_in(p.bundle)


def can_remove(m):
    return bool(m.quorum() and m.federation)


def remove(w):
    change(w, "federate", "remove", NAME)
    w.model.federation = None
