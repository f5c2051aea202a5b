"""Nodes that the Helm chart installs, and that commands reach with --kube-context.

The image has no PKCS#11 module (docs/how-to/hsm-and-kms.md), so issuer keys are always files."""

import itertools
import re
import secrets

from . import commands, kubernetes, partner, web
from .kubernetes import BALANCER, CLAIM, HERE, NAMESPACE, NET, POD
from .model import TRUST_DOMAIN
from .violation import Violation, check_stop

CHART = "deploy/helm/quorate"
SEAL_SECRET = f"/api/v1/namespaces/{NAMESPACE}/secrets/seal"


def image(release):
    return f"quorate-{release or 'new'}"


class HelmReleases:
    """Each node has the cluster of its name.  A replacement gets that cluster, and also its address
    if `helm uninstall` has kept the Service."""

    @staticmethod
    def networks():
        kubernetes.enter_network()
        return [NET]

    def __init__(self, world):
        self.w = world
        world.env["PATH"] = f"{world.options.peers}:{world.env['PATH']}"
        world.env["KUBECONFIG"] = str(world.folder / "kube/config")
        self.servers = kubernetes.ApiServers(world)
        self.addresses = itertools.cycle(f"{NET}.{n}" for n in range(10, 200))
        self.clusters = {}  # by name, like the next three
        self.seals = {}  # the values below sealKey
        self.owners = {}  # the node whose data is on the volume
        self.revisions = {}  # the release of quorate in each revision of the Helm release
        self.without_istiod = set()  # the names of those whose standby has stopped
        self.started = {}  # for each running node, the size of its log before it started

    def cluster(self, node):
        if node.name not in self.clusters:
            cluster = kubernetes.Cluster(self.w, node.name, self.servers.start(node.name))
            self.clusters[node.name] = cluster
            cluster.define_policies()
            for release in self.w.options.programs:
                cluster.add_image(image(release), self.image_files(cluster, release))
        return self.clusters[node.name]

    def image_files(self, cluster, release):
        programs = [self.w.program(name, release) for name in ("quorate", "quorated")]
        tools = [self.w.tools / "cut.so", self.w.tools / "skew.so", cluster.folder / "clock"]
        wrappers = {f"usr/local/bin/{file.name}": HERE / "in_pod.sh" for file in programs}
        return wrappers | {f"usr/local/lib/{file.name}": file for file in programs + tools}

    def writes_deny_rules(self, node):
        return not (node.before_1_2 or node.witness or node.name in self.without_istiod)

    # ---- Helm

    def helm(self, node, verb, *words):
        self.w.note(f"helm {verb} in {node.name}")
        result = self.w.run("helm", verb, "quorate", *words, *self.at(node), "-n", NAMESPACE)
        if result.status != 0:
            raise Violation("L7", f"`helm {verb}` fails in {node.name}: {result.text}")

    def chart_and_values(self, node):
        """Programs in SOURCE/build/bin get the chart of that source, and others get ours."""
        chart = self.w.options.programs[node.release].parent.parent / CHART
        values = [f"trustDomain={TRUST_DOMAIN}", f"cluster={node.name}"]
        values += [f"image.repository={image(node.release)}", *["witness=true"] * node.witness]
        values += ["config.raft.election_ms=500", f"config.acme.http_port={web.PORT}"]
        values += ["config.stop.wait_ms=0"]  # or a node that the quorum needs stays for 85 s
        values += ["config.outside.crl_interval_s=2"] * (node.release != "1.0.0")
        if partner.is_supported(self.w, node):
            values += ["config.outside.bundle_interval_s=1", "federation.host=bundle.test"]
            values += ["federation.spiffe=true"] * (not node.witness)
        values += ["denyRules.enabled=true"] * self.writes_deny_rules(node)
        values += ["proxyFrom=proxy"] * bool(self.w.proxy and not node.before_1_2)
        values += [f"sealKey.{k}={v}" for k, v in self.seals.get(node.name, {}).items()]
        return [chart if chart.exists() else HERE.parents[1] / CHART, "--set", ",".join(values)]

    def uninstall(self, node):
        if self.revisions.pop(node.name, None):
            self.helm(node, "uninstall")
        self.seals.pop(node.name, None)
        self.without_istiod.discard(node.name)

    def change_release(self, node, *settings):
        """docs/how-to/upgrade.md.  The machine is off, so that the former release never starts."""
        cluster, revisions = self.cluster(node), self.revisions[node.name]
        cluster.power_off()
        cluster.scale(1)
        if node.before_1_2:
            self.seals.pop(node.name, None)
        if node.release:  # its values are those of an earlier revision, or the defaults
            self.without_istiod.discard(node.name)
        if node.release in (None, revisions[-1]):
            values = [*self.chart_and_values(node), *settings]
            self.helm(node, "upgrade", *values, "--reset-then-reuse-values")
        elif node.release in revisions and node.name not in self.seals:  # or it names an old key
            self.helm(node, "rollback", str(revisions.index(node.release) + 1))
        else:
            self.helm(node, "upgrade", *self.chart_and_values(node))
        revisions.append(node.release)

    def set_standby(self, node, runs):
        """What deploy/istio/standby.sh does to the node's chart.  The node is stopped."""
        self.w.note(f"the standby in {node.name} {'starts' if runs else 'stops'}")
        (self.without_istiod.discard if runs else self.without_istiod.add)(node.name)
        value = str(runs).lower()
        self.change_release(node, "--set", f"istiod={value},denyRules.enabled={value}")
        for name in () if runs else ("quorate-deny", "quorate-deny-waypoints"):
            self.cluster(node).api("DELETE", f"{kubernetes.POLICIES}/{name}")

    # ---- What commands are told

    def create(self, node):
        """docs/runbooks/disaster-recovery.md: a release whose pod waits on an empty volume."""
        cluster = self.cluster(node)
        if former := self.owners.get(node.name):
            self.w.tool("cp", "-r", "--sparse=always", cluster.volume, f"volume-{former.number}")
            cluster.delete_volume()
            cluster.power_off()
        self.owners[node.name] = node
        self.set_clock(node, self.w.model.ahead_s)
        if node.name not in self.revisions:
            if self.w.config["seal-key"] == "external" and not node.before_1_2:
                self.new_seal_key(node)
            if self.w.proxy:
                self.fill_secret(node, "proxy", {"ALL_PROXY": self.w.proxy})
            self.helm(node, "install", *self.chart_and_values(node), "--create-namespace")
            self.revisions[node.name] = [node.release]
        if not cluster.api("GET", BALANCER)["status"]["loadBalancer"]:
            cluster.set_address(next(self.addresses))
        node.address = cluster.address
        self.scale_up(node)
        cluster.wait(lambda: cluster.api("GET", CLAIM))
        return self.at(node)

    def init_options(self, node):
        return self.create(node)

    def at(self, node):
        return ["--kube-context", node.name]

    def journal(self, node):
        """Of a volume that has been deleted, there is only the snapshot."""
        return self.at(node) if self.owners[node.name] is node else [f"volume-{node.number}/node"]

    def admit(self, node):
        """docs/how-to/replace-node.md, step 3."""
        w = self.w

        def approved():
            views = [w.monitor(member, "/v1/status") for member in w.model.quorum()]
            members = [m for view in views if view.status == 200 for m in view.json()["members"]]
            return any(m["cluster"] == node.name and m["state"] != "removed" for m in members)

        self.uninstall(node)
        words = ["issuer", "approve", node.name, *self.create(node), *commands.ROOT_KEY]
        self.start(node)
        try:
            commands.change(w, *words, done=approved)
        except Violation:
            w.transcript += [f"log of {node.name}:", *self.log(node, 12)]
            raise

    def rejoin(self, node, *command):
        """docs/runbooks/disaster-recovery.md.  The old node is running again, as its pod would."""
        self.owners[node.name] = node
        self.scale_up(node)
        commands.change(self.w, *command, *self.at(node))
        self.start(node)

    def restore(self, node):
        """docs/runbooks/lost-volume.md.  The node is stopped; its pod gets an empty volume."""
        cluster = self.cluster(node)
        self.w.note(f"{node.name} loses its volume")
        cluster.delete_volume()
        self.start(node)
        cluster.wait(lambda: cluster.api("GET", CLAIM))
        commands.change(self.w, "member", "restore", node.name, *self.at(node))

    def skip(self, index, first, others):
        """docs/runbooks/poison-entry.md.  The command needs the entry, which only one node has."""
        commands.do(self.w, "log", "skip", index, *self.at(first), *commands.ROOT_KEY)
        for node in others:
            skips = self.cluster(first).volume / "node/node/skips"
            self.w.tool("cp", "-a", skips, self.cluster(node).volume / "node/node")

    def move(self, node):
        """docs/runbooks/address-change.md: the load balancer has a new address."""
        node.address = next(self.addresses)
        self.cluster(node).set_address(node.address)
        return self.at(node)

    def published(self, node):
        """What a sidecar of its cluster mounts.  A witness node writes no ConfigMaps."""
        if node.witness:
            return [self.w.http(node, 8080, path).text for path in ("/bundle.pem", "/crl.pem")]
        maps = self.cluster(node).api("GET", "/api/v1/namespaces/default/configmaps")["items"]
        files = {name: text for each in maps for name, text in each.get("data", {}).items()}
        return files.get("root-cert.pem", ""), files.get("ca-crl.pem", "")

    sent_to_proxies = published

    def deny_rules(self, node):
        if not self.writes_deny_rules(node):
            return None
        policy = self.cluster(node).api("GET", kubernetes.DENY_POLICY)
        rules = policy["spec"]["rules"] if policy and policy["spec"]["action"] == "DENY" else []
        named = {p for rule in rules for f in rule["from"] for p in f["source"]["principals"]}
        return named - {f"{TRUST_DOMAIN}/ns/-/sa/-"}

    # ---- The seal key

    def seal_key(self, node):
        values = self.seals.get(node.name)
        return values["key"] if values and values["moveToVolume"] == "false" else ""

    def fill_secret(self, node, name, data):
        cluster, path = self.cluster(node), f"{kubernetes.CORE}/secrets/{name}"
        create = ["kubectl", "--context", node.name, "-n", NAMESPACE, "create"]
        if not cluster.api("GET", f"/api/v1/namespaces/{NAMESPACE}"):
            self.w.tool(*create, "namespace", NAMESPACE)
        if not cluster.api("GET", path):
            self.w.tool(*create, "secret", "generic", name)
        cluster.api("PATCH", path, {"stringData": data})

    def new_seal_key(self, node):
        name = f"key-{len(self.w.steps)}"
        self.fill_secret(node, "seal", {name: secrets.token_hex(32)})
        keys = {"key": name, "previousKey": self.seal_key(node)}
        self.seals[node.name] = keys | {"secretName": "seal", "moveToVolume": "false"}

    def change_seal_key(self, node, external):
        if external:
            self.new_seal_key(node)
        else:
            self.seals[node.name]["moveToVolume"] = "true"
        self.change_release(node)

    def delete_seal_key(self, node, name):
        self.cluster(node).api("PATCH", SEAL_SECRET, {"data": {name: None}})

    # ---- The machine

    def scale_up(self, node):
        if self.revisions[node.name][-1] != node.release:
            self.change_release(node)
        self.cluster(node).scale(1)
        self.cluster(node).power_on()

    def start(self, node):
        """After `init` or a restore, the pod is there already."""
        release = f", {node.release}" * bool(node.release)
        self.w.note(f"start {node.name} at {node.address}{release}")
        self.started[node] = self.cluster(node).log.stat().st_size
        self.scale_up(node)
        node.running = True
        node.starts += 1

    def stop(self, node, how="stop"):
        self.w.note(f"{how} {node.name}")
        cluster, node.running = self.cluster(node), False
        offset = self.started.pop(node)
        if how == "kill":
            cluster.power_off()
            cluster.api("DELETE", f"{POD}?gracePeriodSeconds=0")
        cluster.scale(0)
        cluster.power_on()
        if not cluster.wait_until_gone(POD):
            raise Violation("L3", f"{node.name} does not stop", node)
        for status in re.findall(r"(?m)^quorated: ended with (-?\d+)", self.log_from(node, offset)):
            check_stop(node, int(status))

    def set_reserve(self, node, size):
        self.change_release(node, "--set", f"config.store.reserve={size}")

    def set_cut(self, node, cut):
        self.w.note(f"{'cut' if cut else 'heal'} the links of {node.name}")
        node.cut, file = cut, self.cluster(node).volume / "cut"
        file.touch() if cut else file.unlink()

    def set_clock(self, node, ahead_s):
        """Machines of removed nodes keep the right time, for their recovery pods."""
        self.w.set_clock(self.cluster(node).folder / "clock", ahead_s)
        for name in self.clusters.keys() - {n.name for n in self.w.model.nodes}:
            self.w.set_clock(self.clusters[name].folder / "clock", self.w.model.ahead_s)

    def log_from(self, node, offset):
        text = self.cluster(node).log.read_bytes()[offset:].decode(errors="replace")
        return re.sub(r"(?m)^cut\.so.*\n", "", text)

    def log(self, node, lines):
        return self.log_from(node, 0).splitlines()[-lines:]

    def exited(self):
        """kubelet.py starts such a node again, and says so in the log."""
        for node, offset in self.started.items():
            log = self.log_from(node, offset)
            if end := re.search(r"(?m)^(?:(.*)\n)?quorated: ended with (.*)", log):
                why = f"exit status {end[2]}: {end[1]}"
                yield Violation("L3", f"{node.name} does not run: {why}", node)

    def close(self):
        for cluster in self.clusters.values():
            cluster.power_off()
        self.servers.close()
