"""What the manual says about the trust domain after the steps so far.

Procedures tell the model what they did.  It runs no command and reads nothing from a node."""

import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Self

HOUR, DAY = 3600, 86400
TRUST_DOMAIN = "quorate.test"
TTL_MAX_S = DAY
LONG_TTL_S = 398 * DAY
WINDOW_S = 48 * HOUR
# docs/how-to/upgrade.md: the highest feature level of each release, and of any later build.
LEVELS = {"1.0.0": 6, "1.1.0": 7, "1.2.0": 8, "1.3.0": 9}
NEWEST_LEVEL = 10
BEFORE_1_2 = ("1.0.0", "1.1.0")


@dataclass(frozen=True)
class X509:
    pem: str
    serial: str
    key_id: str
    issuer: str  # the authority key identifier
    not_before: int
    not_after: int
    crl_urls: tuple
    ocsp_urls: tuple


@dataclass(eq=False)
class Node:
    name: str  # that of its cluster
    number: int  # differs between a node and its replacement
    witness: bool = False
    release: str | None = None  # a past release that it runs, or else the build under test
    address: str = ""
    running: bool = False
    cut: bool = False  # from all of its peers
    away_since: float | None = None  # when it was last part of a quorum, unless it is now
    window_s: int = 0  # the offline window when it was last part of a quorum
    behind: bool = False  # a quorum went on without it
    ahead: bool = False  # a recovery may have left out the end of its log
    was_suspended: bool = False  # and then removed
    missed_lift: bool = False  # of a suspension, which it may still enforce
    starts: int = 0
    cut_in_start: int = 0  # the last of its starts during which a link was cut
    clock_is_wrong: bool = False
    clock_stepped_offline: bool = False  # while it ran a release before 1.2.0

    @property
    def before_1_2(self):
        return self.release in BEFORE_1_2


@dataclass(eq=False)
class Operator:
    name: str
    role: str = "admin"
    added: float = 0


@dataclass(frozen=True)
class Workload:
    cluster: str
    namespace: str
    account: str
    machine: str

    @property
    def pod(self):
        return f"uid-{self.cluster}-{self.namespace}-{self.account}-{self.machine}"


WORKLOADS = [
    Workload("blue", "shop", "cart", "m1"),
    Workload("blue", "shop", "cart", "m2"),
    Workload("blue", "pay", "api", "m1"),
    Workload("green", "shop", "cart", "m1"),
    Workload("green", "shop", "web", "m2"),
    Workload("green", "pay", "ledger", "m2"),
]


@dataclass(eq=False)
class Root:
    generation: int
    subordinate: object = None  # corporate.Signed
    anchor: str = "own"
    anchor_set_by: str | None = None  # a past release
    key_id: str = ""


@dataclass(eq=False)
class Certificate:
    chain: tuple  # of X509, as it was handed out
    folder: object  # with key.pem
    protocol: str
    node: Node
    workload: Workload | None = None
    profile: str | None = None
    parent: Self | None = None
    # Set by Model.hand_out:
    name: str = ""
    time: float = 0
    root: Root | None = None
    subordinate: object = None
    anchor: str = ""
    level_6: bool = False
    offline: bool = False
    logged: bool = False
    covered_by: list = field(default_factory=list)
    perhaps_by: list = field(default_factory=list)  # the manual allows either outcome
    ahead_s: float = 0  # by how much its node's clock was ahead
    cut_off: bool = False  # an operator accepted that, with --force
    unrecorded: bool = False  # its only record was in the journal of a volume that is lost
    # For each node whose CRLs have refused it, whether it was "listed" or the CRL was "void".
    refused_by: dict = field(default_factory=dict)
    refused_by_log: set = field(default_factory=set)  # nodes that listed it and had a quorum

    @property
    def leaf(self):
        return self.chain[0]

    @property
    def long_lived(self):
        return self.profile == "long"

    @property
    def in_journal(self):
        return not self.logged and not self.unrecorded

    def signed_in(self, cluster):
        """By an issuer of one of that cluster's nodes, as opposed to a shared issuer."""
        return self.node.name == cluster and not self.long_lived

    def lineage(self):
        """Itself and the certificates that it renews."""
        return [self, *(self.parent.lineage() if self.parent else [])]


@dataclass(eq=False)
class Revocation:
    kind: str
    words: list  # that name its target on the command line
    covers: Callable  # of a Certificate
    blocks: Callable | None = None  # of a Workload; None also once any node has its lift
    target: Callable | None = None  # the same, and it stays after the lift
    deny_rule: str | None = None  # its principal, for a workload or a whole namespace
    by: tuple = ()
    comment: str | None = None
    held_by: set = field(default_factory=set)  # nodes that have it in their log or journal
    logged: bool = False
    time: float = 0
    journaled: bool = False  # there was no quorum at that time
    level: int = 0  # the feature level at that time
    wrong_clocks: dict = field(default_factory=dict)  # {node: release}, of those that had one then
    reached: set = field(default_factory=set)  # offline nodes that sign and take CRLs for it
    lifts: list = field(default_factory=list)  # that name its block

    @property
    def below_level_8(self):
        return self.level < 8

    def reaches(self, c):
        """It covers the certificate, or one that was presented to obtain it."""
        return any(map(self.covers, c.lineage()))

    def taints(self, c):
        """It reaches the certificate through a renewal by an issuer that it does not cover."""
        return any(self.reaches(x) and not self.covers(x) for x in c.lineage())

    def lifted_at(self):
        return {node for lift in self.lifts for node in lift.held_by}


@dataclass(eq=False)
class Lift:
    ends: list  # the Revocations whose blocks it names, all of one target
    held_by: set  # nodes that have it in their log or journal
    forced: bool = False
    logged: bool = False
    time: float = 0
    # For each node that took it without a quorum, the certificates that it knew then.
    journaled_at: dict = field(default_factory=dict)


@dataclass
class Federation:
    profile: str
    served: frozenset  # the partner's roots
    agreed: frozenset = frozenset()  # those that it served when there was last a quorum


def dated_later(c, r):
    """docs/runbooks/clock-skew.md: a selection that misses a node goes by that node's dates."""
    by_dates = r.kind == "selection" and not c.logged and c.node not in r.held_by
    return by_dates and c.ahead_s > 0 and c.time + c.ahead_s > r.time


class Model:
    def __init__(self, config, level_max):
        self.config = config
        self.ahead_s = 0
        self.nodes, self.removed = [], []
        self.operators = [Operator("admin")]  # the first one has the root key
        self.former_operators = []
        self.names_used = 0
        self.partitioned = False  # the CRLs of the corporate issuing CA
        self.signatures = 1
        self.level_max = level_max  # of the build under test
        self.level = LEVELS.get(config["origin"], level_max)  # the feature level in force
        self.window_s = self.retention_s = 0
        self.long_lived = False
        self.root, self.next_root, self.last_root = Root(1), None, None
        self.rotation_step, self.rotation_time = 0, 0  # the last step, or 0 once it has ended
        self.merge_time = 0  # of the last journaled certificate, which restarts its wait
        self.chain_times = [0]  # when the corporate chain or the anchor changed
        self.ztunnel_warned = False  # a command said that two CA keys have one name
        self.corporate_revoked = []  # of corporate.Signed
        self.asks_acknowledgment = False  # builds before feature level 8 do not
        self.independent = []  # the administrators from before the oldest unacknowledged action
        self.unacknowledged = 0  # at least this many actions
        self.recovery_cluster = None
        self.key_copies = False
        self.restore_time = None  # of the last `member restore`
        self.federation = None
        self.can_federate = None  # whether the build under test can; None until a node starts
        self.certificates, self.revocations, self.lifts = [], [], []
        self.suspension = None  # the Revocation of the one that stands; it covers what it voids
        self.has_suspended = False
        self.deny_rules = set()  # of every block so far

    def now(self):
        return time.time() + self.ahead_s

    @property
    def finalized(self):
        return self.level == self.level_max

    def fresh_number(self):
        self.names_used += 1
        return self.names_used

    # ---- Nodes

    def node(self, name):
        return next(n for n in self.nodes if n.name == name)

    def running(self):
        return [n for n in self.nodes if n.running]

    def quorum(self):
        """The nodes that form a quorum, if any do."""
        linked = [n for n in self.running() if not n.cut or len(self.nodes) == 1]
        return linked if 2 * len(linked) > len(self.nodes) else []

    def whole(self):
        return len(self.quorum()) == len(self.nodes) and not any(n.cut for n in self.nodes)

    def outage_s(self):
        return max(self.now() - (n.away_since or self.now()) for n in self.nodes)

    def may_lack_journal(self):
        """A lost volume may have had certificates that are still valid."""
        end = self.restore_time and self.restore_time + WINDOW_S + TTL_MAX_S
        return bool(end) and self.now() < end

    def serves(self, node):
        """Whether a running node is ready; None if that is too close to call."""
        if node in self.quorum():
            return True
        if node.witness:
            return None
        left_s = node.window_s - (self.now() - node.away_since)
        return False if left_s <= 0 else True if left_s > 3 * HOUR else None

    def remove(self, node):
        self.nodes.remove(node)
        self.removed.append(node)
        self.lose_journals(set(self.removed))

    def lose_volume(self, node):
        """docs/runbooks/lost-volume.md: the command says that what only this node knew is lost."""
        self.restore_time = self.now()
        self.lose_journals({node, *self.removed})
        for r in self.revocations + self.lifts:
            r.held_by -= set() if r.logged else {node}
        for c in self.certificates:
            c.unrecorded |= c.node is node and not c.logged
            if not c.refused_by.keys() & set(self.nodes) - {node}:
                c.refused_by.pop(node, None)

    def lose_journals(self, nodes):
        for r in [r for r in self.revocations if not r.logged and r.held_by <= nodes]:
            self.revocations.remove(r)  # it was only in journals that nobody will merge
            for c in self.certificates:
                if r in c.covered_by and c.node in r.held_by:  # its CRL may have been carried
                    c.perhaps_by.append(r)
                c.covered_by = [other for other in c.covered_by if other is not r]
        for lift in [x for x in self.lifts if not x.logged and x.held_by <= nodes]:
            self.lose(lift)

    def lose(self, lift):
        """It was only in journals that nobody will merge, so its blocks stand."""
        self.lifts.remove(lift)
        for r in lift.ends:
            r.lifts.remove(lift)
            r.blocks = None if r.lifts else r.target
        self.doubt(lift, self.certificates)

    def doubt(self, lift, certificates):
        """Its blocks may cover those of them that were issued after it."""
        for r in (r for r in lift.ends if r in self.revocations):
            for c in certificates:
                if c.time > lift.time and c.workload and r.target(c.workload):
                    c.perhaps_by.append(r)

    def replicate(self):
        """What follows by itself from the nodes that reach each other now."""
        quorum = set(self.quorum())
        if self.federation and quorum:
            self.federation.agreed = self.federation.served
        for n in self.nodes:
            n.away_since = None if n in quorum else n.away_since or self.now()
            n.window_s = self.window_s if n in quorum else n.window_s
            n.behind = n not in quorum and (n.behind or bool(quorum))
            n.missed_lift &= n not in quorum
            n.cut_in_start = n.starts if any(x.cut for x in self.nodes) else n.cut_in_start
        for r in filter(None, [*self.revocations, *self.lifts, self.suspension]):
            r.logged = r.logged or bool(r.held_by & quorum)
            r.held_by |= quorum if r.logged else set()
        for c in self.certificates:
            if c.in_journal and c.node in quorum:
                c.logged, self.merge_time = True, self.now()

    # ---- Certificates and revocations

    def live(self):
        """The certificates that are valid by their dates, with a margin for the checks."""
        now = self.now()
        return [c for c in self.certificates if c.leaf.not_before <= now < c.leaf.not_after - 600]

    def blocks_of(self, workload):
        return [r for r in self.revocations if r.blocks and r.blocks(workload)]

    def blocks_at(self, r, node):
        """Whether that node must enforce the block."""
        return bool(r.target) and node in r.held_by - r.lifted_at()

    def may_block(self, node, workload):
        """The workload's blocks of which that node has no lift."""
        blocks = [r for r in self.revocations if r.target and r.target(workload)]
        return [r for r in blocks if node not in r.lifted_at()]

    def merge_may_revoke(self, r, c):
        """Of a new certificate.  ADR 105: a node that lacks the lift can log the block first."""
        if not r.lifts:
            return not r.logged and r.covers(c)
        unaware = c.workload and r in self.may_block(c.node, c.workload)
        return unaware and bool(r.held_by - r.lifted_at())

    def root_of(self, c):
        """Until step 3, a node may still sign with an issuer that step 2 replaced."""
        if self.rotation_step == 2 and c.chain[1].issuer == self.last_root.key_id:
            return self.last_root
        self.root.key_id = c.chain[1].issuer
        return self.root

    def hand_out(self, c):
        c.name = f"certificate {len(self.certificates) + 1} ({c.protocol}, from {c.node.name})"
        c.time, c.root, c.logged = self.now(), self.root_of(c), c.node in self.quorum()
        c.subordinate, c.anchor = c.root.subordinate, c.root.anchor
        c.offline, c.level_6 = not c.logged, self.level == 6
        # A node without a quorum may issue what the merge then revokes.
        c.covered_by = self.blocks_of(c.workload) if c.workload else []
        inherited = c.parent.covered_by + c.parent.perhaps_by if c.parent else []
        c.covered_by += [r for r in inherited if r.kind == "serial"]
        c.perhaps_by = inherited + [r for r in self.revocations if self.merge_may_revoke(r, c)]
        c.perhaps_by += [r for r in self.endings() if r.taints(c)]
        self.certificates.append(c)
        return c

    def receive(self, r):
        r.time, r.journaled = self.now(), not r.held_by & set(self.quorum())
        r.level = self.level
        r.wrong_clocks = {n: n.release for n in self.nodes if n.clock_is_wrong}
        if r.journaled and self.level >= 8:
            r.reached = {n for n in r.held_by if not n.behind}
        for c in self.certificates if r.kind in ("issuer", "suspension") else ():
            c.perhaps_by += [r] * r.taints(c)  # S2 says when they must be refused

    def revoke(self, r):
        self.receive(r)
        self.revocations.append(r)
        self.deny_rules |= {r.deny_rule} - {None}
        for c in self.certificates:
            if c.leaf.not_after > self.now() and r.covers(c):
                (c.perhaps_by if dated_later(c, r) else c.covered_by).append(r)
        self.replicate()

    def forget(self, r):
        """The log has lost it."""
        self.revocations.remove(r)
        for c in (c for c in self.certificates if r in c.covered_by):
            c.covered_by.remove(r)
            c.refused_by = c.refused_by if c.covered_by else {}

    def knows(self, node, c):
        """Whether a node without a quorum is sure to have the certificate's record."""
        own = c.node is node and not c.unrecorded
        return own or (not c.offline and c.time < node.away_since)

    def can_trace(self, node, c):
        """Whether the node is sure to have the records of the certificate and its ancestors."""
        return all(x.logged if node in self.quorum() else self.knows(node, x) for x in c.lineage())

    def lift(self, lift):
        lift.time = self.now()
        for node in lift.held_by - set(self.quorum()):
            lift.journaled_at[node] = [c for c in self.live() if self.knows(node, c)]
        self.lifts.append(lift)
        for r in lift.ends:
            r.blocks = None
            r.lifts.append(lift)
        self.replicate()

    def can_publish(self, c):
        """Whether the CRL that would list this certificate can change now."""
        return c.logged and bool(self.quorum()) and (c.long_lived or c.node in self.quorum())

    def listed_offline(self, c, node):
        """Its issuer's node and this one were both given a revocation of it without a quorum."""
        signer = node if c.long_lived else c.node
        # A node with a wrong clock may neither sign nor take the CRL while the command runs.
        pair = set() if signer is node else {signer, node}
        carried = [r for r in c.covered_by if not pair & r.wrong_clocks.keys()]
        return not (signer.witness or c.unrecorded) and any(
            {signer, node} <= r.reached and c.time <= r.time for r in carried
        )

    def refused(self, c, node):
        """Whether a verifier refuses it with what that node publishes; None allows either."""
        if c.cut_off:
            return None
        if c.subordinate in self.corporate_revoked:
            return True if c.root.anchor == "corporate" and c.subordinate.listed else None
        if c.refused_by.get(node) == "listed" or self.listed_offline(c, node):
            return True
        for r in c.covered_by if node in self.quorum() else ():
            if r.logged and (r.kind == "issuer" or self.can_publish(c)):
                return True
        if c.covered_by or c.perhaps_by:
            return None
        # "An issuer that is added during a partition is unknown to the other side."
        return None if node.behind and c.leaf.issuer not in self.issuers_before(node) else False

    def issuers_before(self, node):
        return {c.leaf.issuer for c in self.certificates if c.time <= node.away_since}

    def forget_corporate_refusals(self):
        for c in self.certificates:
            if c.subordinate in self.corporate_revoked:
                c.refused_by = {n: how for n, how in c.refused_by.items() if n in c.refused_by_log}

    def issuance_stopped(self):
        return self.root.anchor == "corporate" and self.root.subordinate in self.corporate_revoked

    # ---- Issuers that are revoked or suspended

    def endings(self):
        revoked = [r for r in self.revocations if r.kind == "issuer"]
        return revoked + [self.suspension] * bool(self.suspension)

    def suspend(self, s):
        self.receive(s)
        self.suspension, self.has_suspended = s, True
        self.replicate()

    def is_suspended(self, node):
        return bool(self.suspension) and self.suspension.words[1] == node.name

    def voids(self, c, node):
        """Whether the node gives its proxies a void CRL for the certificate's issuer; None allows
        either.  ADR 109: it does not for its own cluster."""
        s = self.suspension
        if s and s.covers(c) and not node.witness and not self.is_suspended(node):
            return node in s.held_by or None
        return None if node.missed_lift else False

    def lift_suspension(self, warned):
        """It says that the node's certificates pass again: the revoked ones only if it `warned`."""
        for c in filter(self.suspension.covers, self.certificates):
            if warned or not any(r.logged for r in c.covered_by):
                c.refused_by = {n: how for n, how in c.refused_by.items() if how == "listed"}
        for node in self.suspension.held_by - set(self.quorum()):
            node.missed_lift = True
        self.suspension = None

    def bars_renewal(self, r, c, node):
        """Whether the node must refuse to renew a certificate, because of that ending."""
        informed = node in r.held_by and not (r is self.suspension and self.is_suspended(node))
        return informed and (r.covers(c) or (r.taints(c) and self.can_trace(node, c)))

    # ---- Operators and roots

    def knowing(self, operator):
        """The running nodes that have learned of this operator."""
        return [n for n in self.running() if not n.behind or n.away_since > operator.added]

    def admins(self):
        return [o for o in self.operators if o.role == "admin"]

    def exception(self, certain=True):
        """The root key acts alone, or a signature count is lowered."""
        if self.asks_acknowledgment and self.level >= 8 and self.signatures > 1:
            self.independent = self.independent or self.admins()
            self.unacknowledged += certain

    def rotation_due(self):
        return self.rotation_step and self.now() > self.rotation_time + TTL_MAX_S - HOUR
