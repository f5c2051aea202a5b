"""Kubernetes clusters for one history: real API servers, and tests/mesh/machine.py for the rest.

Nodes cannot share an API server.  Two clusters must not have the same service-account signing
key, and each node writes cluster-wide objects."""

import ctypes
import http.client
import json
import os
import ssl
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
NET = "192.0.2"  # as in tests/mesh/lib.sh; an EndpointSlice cannot have a loopback address
NAMESPACE = "quorate-system"
CORE = f"/api/v1/namespaces/{NAMESPACE}"
POD = f"{CORE}/pods/quorate-0"
CLAIM = f"{CORE}/persistentvolumeclaims/data-quorate-0"
BALANCER = f"{CORE}/services/quorate-clusters/status"
STATEFUL_SET = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/quorate"
POLICIES = "/apis/security.istio.io/v1/namespaces/istio-system/authorizationpolicies"
DENY_POLICY = f"{POLICIES}/quorate-deny"
TIED = ["setpriv", "--pdeathsig", "KILL"]
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


def enter_network():
    """Moves this process for good to a new network, which has the pods' bridge."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        raise OSError(f"pods need a network of their own: {os.strerror(ctypes.get_errno())}")
    script = "mount --make-rprivate /; . tests/mesh/lib.sh; QUORATE_NETWORK=1 network_new"
    script += f"; ip address add {NET}.250/24 dev br0"  # for web.py
    subprocess.run(["bash", "-ec", script], cwd=HERE.parents[1], check=True)


class ApiServers:
    def __init__(self, w):
        self.log = w.folder / "clusters.log"
        # Their certificates begin a day early, because a node's clock may be stepped back.
        w.set_clock("yesterday", -86400)
        with self.log.open("a") as log:
            self.process = subprocess.Popen(
                [*TIED, HERE / "clusters.sh", w.folder, NET, w.options.peers],
                env=w.env | {"SKEW_FILE": str(w.folder / "yesterday")},
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True,
            )  # fmt: skip

    def start(self, name):
        """Returns its HOST:PORT.  The kubeconfig then has a context of that name."""
        print(name, file=self.process.stdin, flush=True)
        if not (server := self.process.stdout.readline().strip()):
            raise RuntimeError(f"the API server of {name} does not start: {self.log.read_text()}")
        return server

    def close(self):
        self.process.communicate()


class Cluster:
    """It has one machine, and a load balancer whose address is also that of the node's pod."""

    def __init__(self, w, name, server):
        self.w, self.name, self.server = w, name, server
        self.folder = w.folder / "kube" / name
        self.volume, self.log = self.folder / "pod/data", self.folder / "log"
        self.address = self.machine = None
        self.tls = ssl.create_default_context(cafile=self.folder / "ca.crt")
        self.tls.load_cert_chain(self.folder / "admin.crt", self.folder / "admin.key")

    def api(self, method, path, body=None):
        """The object, or None if there is none.  This is much cheaper than kubectl."""
        link = http.client.HTTPSConnection(self.server, context=self.tls, timeout=60)
        headers = {"Content-Type": "application/merge-patch+json"} if body else {}
        link.request(method, path, body and json.dumps(body), headers)
        answer = link.getresponse()
        text = answer.read()
        link.close()
        if answer.status // 100 != 2 and answer.status != 404:
            raise RuntimeError(f"{method} {path} in {self.name}: {text}")
        return None if answer.status == 404 else json.loads(text)

    def define_policies(self):
        """Of Istio, deny rules need only its namespace and this custom resource."""
        crds = Path(self.w.options.peers, "istio/manifests/charts/base/files/crd-all.gen.yaml")
        wanted = "name: authorizationpolicies.security.istio.io"
        objects = [text for text in crds.read_text().split("\n---\n") if wanted in text]
        objects.append("{apiVersion: v1, kind: Namespace, metadata: {name: istio-system}}")
        create = ["kubectl", "--context", self.name, "create", "--validate=false", "-f", "-"]
        self.w.tool(*create, stdin="\n---\n".join(objects).encode())

    def wait(self, condition):
        """Returns whether it came true in time."""
        end = time.monotonic() + self.w.options.deadline_s
        while not condition():
            if time.monotonic() > end:
                return False
            time.sleep(0.05)
        return True

    def wait_until_gone(self, path):
        return self.wait(lambda: not self.api("GET", path))

    def scale(self, replicas):
        self.api("PATCH", f"{STATEFUL_SET}/scale", {"spec": {"replicas": replicas}})

    def delete_volume(self):
        self.api("DELETE", CLAIM)
        if not self.wait_until_gone(CLAIM):
            raise RuntimeError(f"the volume of {self.name} is not deleted")

    def set_address(self, address):
        self.power_off()
        self.address = address
        status = {"status": {"loadBalancer": {"ingress": [{"ip": address}]}}}
        self.api("PATCH", BALANCER, status)

    def add_image(self, name, files):
        for path, source in files.items():
            link = self.folder / "images" / name / path
            link.parent.mkdir(parents=True, exist_ok=True)
            link.symlink_to(source)

    def power_on(self):
        if self.machine:
            return
        recovery_pod = f"{NET}.{int(self.server.split(':')[0].split('.')[3]) + 10}"
        words = [sys.executable, HERE.parent / "mesh/machine.py", self.folder, self.server]
        words += [self.address, recovery_pod, self.folder / "images", self.volume.parent]
        with self.log.open("a") as log:
            self.machine = subprocess.Popen(
                [*TIED, *words], stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def power_off(self):
        """Kills the machine, and with it the processes of its pod."""
        if not self.machine:
            return
        self.machine.kill()
        self.machine.wait()
        self.machine = None
        self.wait(lambda: not self.w.run("ip", "netns", "pids", f"pod-{self.address}").out)
