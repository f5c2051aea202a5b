"""docs/how-to/corporate-root.md and docs/runbooks/corporate-ca.md."""

from ..commands import ROOT_KEY, change, do
from ..corporation import SUBORDINATE_DAYS, UNUSUAL
from ..invariants import check_all
from ..model import HOUR, TTL_MAX_S
from ..violation import Violation

EARLIER_CHAINS_MAX = 8  # docs/reference/limits.md


def sign_again(w, csr, template, days=SUBORDINATE_DAYS):
    if template not in UNUSUAL:
        raise Violation("L7", f"the usable template {template} is refused")
    return w.corporation.sign(csr, "plain", days=days)


def install(w, words, csr, template, other_partition=False, days=SUBORDINATE_DAYS, **how):
    """The company signs the request, and the command takes the answer."""
    signed = w.corporation.sign(csr, template, other_partition, days)
    refusal = "constraint" if template in UNUSUAL else None
    if change(w, *words, *w.corporation.options(signed), refusal=refusal, **how) is None:
        signed = sign_again(w, csr, template, days)
        change(w, *words, *w.corporation.options(signed), **how)
    return signed


def is_refused_below_level_8(w, words, csr, template, other_partition):
    """Level 7 would drop a CRL that workloads need.  A chain that is revoked needs none."""
    m, company = w.model, w.corporation
    old = m.root.subordinate
    moves = other_partition or company.issuing is not old.ca
    if m.level >= 8 or w.release or not moves or m.root.anchor == "own" or m.issuance_stopped():
        return False
    signed = company.sign(csr, template, other_partition)
    if change(w, *words, *company.options(signed), refusal="upgrade finalize"):
        raise Violation("L7", "`root renew` drops a CRL that is in use")
    if other_partition:
        del signed.ca.partitions[signed.partition]
    company.issuing = old.ca
    return True


def can_renew(m):
    in_use = sum(m.now() < changed + TTL_MAX_S + HOUR for changed in m.chain_times)
    has_room = in_use < EARLIER_CHAINS_MAX
    return bool(m.root.subordinate) and m.whole() and not m.rotation_step and has_room


def can_move(m):
    return m.partitioned and can_renew(m)


def renew(w, other_partition=False, days=SUBORDINATE_DAYS):
    root, csr = w.model.root, f"renewal-{w.model.fresh_number()}.csr"
    do(w, "root", "renew", "--csr", csr, *ROOT_KEY)
    words = ["root", "renew", *ROOT_KEY, *["--force"] * (days < SUBORDINATE_DAYS)]
    old = root.subordinate
    if is_refused_below_level_8(w, words, csr, old.template, other_partition):
        return
    root.subordinate = install(w, words, csr, old.template, other_partition, days)
    old.forgotten = w.model.level < 8
    w.model.chain_times.append(w.model.now())


def renew_rekeyed(w):
    w.corporation.rekey()
    renew(w)


def renew_elsewhere(w):
    renew(w, other_partition=True)


def can_be_revoked(m):
    return can_renew(m) and {"crl": ["plain"] + ["delta", "large"] * (m.level >= 8)}


def be_revoked(w, crl):
    """The corporate CA revokes our certificate, nodes fetch its CRL, and the key is safe."""
    subordinate = w.model.root.subordinate
    file = w.corporation.revoke(subordinate, crl)
    w.model.corporate_revoked.append(subordinate)
    if crl != "plain":
        do(w, "crl", "upload", file)
        check_all(w)
    w.corporation.publish(subordinate.ca, subordinate.partition)
    subordinate.listed = True
    check_all(w)
    if crl != "plain":  # the alarm was on already, so no check has waited for nodes to fetch it
        do(w, "crl", "upload", *w.corporation.crl_files(subordinate))
    renew(w)


def can_change_anchor(m):
    return can_renew(m)


def change_anchor(w):
    m = w.model
    anchor = "own" if m.root.anchor == "corporate" else "corporate"
    changed = max(m.chain_times[-1], m.rotation_time, m.merge_time)
    early = anchor == "corporate" and m.now() < changed + TTL_MAX_S + HOUR
    single_paths = any(c.protocol in ("vault", "ejbca") for c in m.certificates)
    refusal = "--force" if early else "Vault or EJBCA API" * single_paths
    if anchor == "corporate" and m.root.subordinate.template in UNUSUAL and not w.release:
        refusal = "constraint"
    if change(w, "root", "renew", "--anchor", anchor, *ROOT_KEY, refusal=refusal):
        m.root.anchor_set_by = w.release
        m.root.anchor = anchor
        m.chain_times.append(m.now())
        # Past releases do not say it.
        if anchor == "own" and (w.release or any("passes again" in r.text for _, r in w.outputs)):
            m.forget_corporate_refusals()


def can_upload_crl(m):
    # To a node, days that pass are a jump of its clock, which only a peer can confirm.
    trusts_clock = m.outage_s() < HOUR or any(m.serves(n) for n in m.running())
    return bool(m.root.subordinate) and trusts_clock


def upload_crl(w):
    signed = w.model.root.subordinate
    w.corporation.publish(signed.ca, signed.partition)
    do(w, "crl", "upload", *w.corporation.crl_files(signed))
