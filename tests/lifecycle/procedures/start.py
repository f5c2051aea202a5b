"""A new trust domain: docs/tutorials/first-hour.md and docs/how-to/corporate-root.md."""

from .. import clients, hsm, kms
from ..commands import ROOT_KEY, catch_up, change, do, supports
from ..corporation import TEMPLATES, Corporation
from ..model import BEFORE_1_2, DAY, WINDOW_S, WORKLOADS, Node, Operator
from ..violation import Violation
from . import corporate, members

OTHER_NODES = {
    "one": [],
    "two": ["west"],
    "two-and-witness": ["west", "witness"],
    "three": ["west", "south"],
}
SUBJECT = "CN=Mesh CA,O=Example Corp"


def can_init(m):
    inputs = {"issuer_urls": ["no", "yes"], "partitioned": ["no", "yes"]}
    if m.config["origin"] not in BEFORE_1_2:
        inputs["root_key"] = ["with-admin", "apart"]
    if m.config["root"] != "self-signed":
        inputs["template"] = list(TEMPLATES)
    if m.config["root"].endswith("-anchor") and m.config["origin"] not in BEFORE_1_2:
        inputs["options"] = ["twice", "twice", "twice", "with-csr"]  # 1.1.0 needs "twice"
    return inputs


def init(w, issuer_urls, partitioned, template="plain", options="twice", root_key="with-admin"):
    m, config = w.model, w.config
    w.release = None if config["origin"] == "new" else config["origin"]
    m.partitioned = partitioned == "yes"
    (w.folder / "passphrase").write_text("correct horse battery staple\n")
    first = Node("east", m.fresh_number(), release=w.release)
    words = ["init", *w.installation.init_options(first), "--admin", "admin", "--settle", "0"]
    words += [*ROOT_KEY, "--cheap-sealing", *hsm.option(w, "--operator-key", "admin")]
    if config["root"] != "adopted":
        words += hsm.option(w, "--root-key", "root-1")
    if root_key == "apart" and supports(w, "init", "--root-key-dir"):
        words += ["--root-key-dir", "safe"]
    policy = policy_options(w, issuer_urls)
    if config["root"] == "self-signed":
        do(w, *words, *policy)
    else:
        under_corporation(w, words, policy, template, options)
    m.nodes.append(first)
    w.installation.start(first)
    members.wait_until_ready(w, first)
    if not check_policy(w):
        change(w, "policy", "set", "--offline-window", m.window_s)
    add_monitor(w)
    if m.level >= 8:
        require_signatures(w)
    for name in OTHER_NODES[config["nodes"]]:
        members.admit(w, name)
    add_clients(w)
    require_signatures(w)  # a release before 1.2.0 gets them last
    w.release = None  # docs/how-to/upgrade.md: operators get the new command first
    m.asks_acknowledgment = "acknowledge" in w.ask("help", "--all").out
    if m.level >= 7:
        turn_on_level_7(w)


def policy_options(w, issuer_urls):
    m, words = w.model, []
    if m.level >= 7 and w.config["window"] == "on":
        m.window_s = WINDOW_S
        words += ["--offline-window", WINDOW_S]
    if m.level >= 7 and issuer_urls == "yes":
        words += ["--issuer-crl-url", w.web.nodes_url]
    if w.config["signatures"] == "two" and supports(w, "init", "--admin-signatures"):
        m.signatures = 2
        m.operators.append(Operator("second"))
        words += ["--admin-signatures", 2, "--administrator", "second=second"]
    return words


def under_corporation(w, words, policy, template, options):
    corporation = w.corporation = Corporation(w)
    if w.config["root"] == "adopted":
        corporation.new_key("/O=Example Corp/CN=Mesh CA", "adopted.key", "mesh.csr")
        key = kms.uri(w, "adopted.key") if w.config["keys"] == "kms" else "adopted.key"
        words += ["--ca-key", key]
        template = template.replace("as-requested", "plain")  # that request has no extensions
    else:
        do(w, *words, *policy, "--subject", SUBJECT, "--csr", "mesh.csr")
    root = w.model.root
    root.anchor = "own" if w.config["root"] == "own-anchor" else "corporate"
    root.subordinate = corporation.sign("mesh.csr", template)
    words += [*(policy if options == "twice" else []), "--anchor", root.anchor]
    if w.quorate(*words, *corporation.options(root.subordinate)).status != 0:
        # The manual lets `init` refuse a chain, and the company then signs an ordinary one.
        root.subordinate = corporate.sign_again(w, "mesh.csr", template)
        do(w, *words, *corporation.options(root.subordinate))


def check_policy(w):
    m, policy = w.model, do(w, "policy", "get", "-o", "json").json()
    wanted = {"admin_signatures": m.signatures, "offline_window_s": m.window_s}
    for key, value in (wanted | {"retention_s": m.retention_s}).items():
        if policy.get(key, 0) != value:
            w.record(Violation("L7", f"the policy has {key}={policy.get(key)}, not {value}"))
            return False
    return True


def require_signatures(w):
    m = w.model
    if w.config["signatures"] == "two" and m.signatures == 1:
        change(w, "operator", "add", "second", "--new", "second")
        m.operators.append(Operator("second"))
        change(w, "policy", "set", "--admin-signatures", 2)
        m.signatures = 2
        catch_up(w)


def add_monitor(w):
    change(w, "operator", "add", "monitor", "--new", "monitor", "--role", "auditor")
    parts = [(w.folder / "monitor" / f"operator.{kind}").read_text() for kind in ("key", "pem")]
    (w.folder / "monitor.pem").write_text("".join(parts))


def add_profile(w, name, *options):
    doors = ["--door", "vault,ejbca,est,acme", "--dns", f"*.{clients.DOMAIN}"]
    change(w, "profile", "set", name, *doors, "--ip", f"{w.web.address}/32", *options)
    change(w, "profile", "admit", name, "script", "--new-secret", f"{name}.secret")
    change(w, "profile", "admit", name, "acme", "--new-binding", f"{name}.eab")
    change(w, "profile", "admit", name, "ejbca", "--cert", "ejbca.crt")


def add_clients(w):
    for cluster in sorted({workload.cluster for workload in WORKLOADS}):
        keys = ["--key", f"{cluster}.key", "--new-key", "--alg", "ES256", "--jwks", "jwks"]
        w.tool(w.program("quorate-dev-token"), *keys)
        change(w, "cluster", "add", cluster, "--jwks", "jwks")
    request = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    key = w.tool("openssl", *request, "-subj", "/CN=client", "-keyout", "-", "-out", "ejbca.crt")
    (w.folder / "ejbca.pem").write_text(key + (w.folder / "ejbca.crt").read_text())
    add_profile(w, "web")
    if w.config["retention"] == "on":
        change(w, "policy", "set", "--retention", "30d")
        w.model.retention_s = 30 * DAY


def turn_on_level_7(w):
    """What the configuration has and release 1.0.0 lacks."""
    m = w.model
    if w.config["window"] == "on" and not m.window_s:
        change(w, "policy", "set", "--offline-window", WINDOW_S)
        m.window_s = WINDOW_S
    if w.config["long-lived"] == "on" and not m.long_lived:
        change(w, "issuer", "share", *ROOT_KEY)
        urls = ["--crl", w.web.nodes_url, "--ocsp", w.web.nodes_url]
        add_profile(w, "long", "--ttl-default", "398d", "--ttl-max", "398d", *urls)
        m.long_lived = True
    check_policy(w)
