#!/usr/bin/env python3
"""Runs one pod that a real API server knows, as a kubelet would: volumes,
variables, init containers, probes, restarts; and keeps the endpoints of its
Services, as a controller manager would.  Not for images: a container's program
is found under IMAGES/NAME, the last part of its image's name, and sees the
machine's own /usr.

usage: kubelet.py CLUSTER HOST:PORT NAMESPACE/POD IP IMAGES STATE [NAME=IP...]

CLUSTER: a folder with ca.crt, admin.crt, admin.key.  IP: the pod's, on the
bridge br0.  STATE: a folder for its volumes, which outlives the pod.  NAME=IP:
hosts that the pod knows besides the Services.  SIGTERM ends the pod.
"""
import _thread
import base64
import http.client
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import threading
import time

CLUSTER, SERVER, POD, IP, IMAGES, STATE = sys.argv[1:7]
HOSTS = [h.split("=") for h in sys.argv[7:]]
NS, NAME = POD.split("/")
NETNS = "pod-" + IP
ending = threading.Event()


# ---- The API server ----

def connect():
    tls = ssl.create_default_context(cafile=f"{CLUSTER}/ca.crt")
    tls.load_cert_chain(f"{CLUSTER}/admin.crt", f"{CLUSTER}/admin.key")
    return http.client.HTTPSConnection(SERVER, context=tls, timeout=20)


kept = threading.local()


def exchange(*request):
    """Returns the response and its body.  Each thread keeps its connection,
    because a TLS handshake for every poll starves the programs under test."""
    old, kept.connection = getattr(kept, "connection", None), None
    c = old or connect()
    try:
        c.request(*request)
        r = c.getresponse()
        text = r.read()
    except (ConnectionError, ssl.SSLError):
        c.close()
        if old is None:
            raise
        return exchange(*request)  # the server has closed it, or restarted
    kept.connection = c
    return r, text


def api(method, path, body=None, kind="application/json"):
    """The answer's object; None: there is no such thing."""
    r, text = exchange(method, path, json.dumps(body) if body else None,
                       {"Content-Type": kind, "Accept": "application/json"})
    if r.status == 404:
        return None
    if r.status // 100 != 2:
        raise RuntimeError(f"{method} {path}: {r.status} {text.decode()}")
    return json.loads(text)


def core(kind, name="", ns=NS):
    return f"/api/v1/namespaces/{ns}/{kind}/{name}".rstrip("/")


# ---- Volumes ----

def items(data, wanted, optional):
    """What of a ConfigMap or Secret becomes files."""
    if not wanted:
        return data
    missing = [i["key"] for i in wanted if i["key"] not in data]
    if missing and not optional:
        raise RuntimeError(f"there is no key {missing}")
    return {i["path"]: data[i["key"]] for i in wanted if i["key"] in data}


def config_map(pod, v):
    if v["name"] == "kube-root-ca.crt":  # a controller puts it everywhere
        with open(f"{CLUSTER}/ca.crt", "rb") as f:
            return {"ca.crt": f.read()}
    o = api("GET", core("configmaps", v["name"]))
    if o is None and not v.get("optional"):
        raise RuntimeError(f"there is no ConfigMap {v['name']}")
    data = {k: t.encode() for k, t in ((o or {}).get("data") or {}).items()}
    return items(data, v.get("items"), v.get("optional"))


def secret(pod, v):
    name = v.get("secretName") or v["name"]
    o = api("GET", core("secrets", name))
    if o is None and not v.get("optional"):
        raise RuntimeError(f"there is no Secret {name}")
    data = {k: base64.b64decode(t)
            for k, t in ((o or {}).get("data") or {}).items()}
    return items(data, v.get("items"), v.get("optional"))


def downward(pod, v):
    files = {}
    for i in v["items"]:
        value = field(pod, i["fieldRef"]["fieldPath"])
        if isinstance(value, dict):
            value = "".join(f"{k}={json.dumps(t)}\n" for k, t in value.items())
        files[i["path"]] = value.encode()
    return files


tokens = {}  # (audience, path) -> text, when to renew


def token(pod, v):
    key = v.get("audience", ""), v["path"]
    life = v.get("expirationSeconds", 3600)
    if key not in tokens or time.time() > tokens[key][1]:
        spec = {"expirationSeconds": life, "boundObjectRef": {
            "apiVersion": "v1", "kind": "Pod", "name": NAME,
            "uid": pod["metadata"]["uid"]}}
        if key[0]:
            spec["audiences"] = [key[0]]
        o = api("POST", core("serviceaccounts",
                             pod["spec"]["serviceAccountName"]) + "/token",
                {"spec": spec})
        tokens[key] = o["status"]["token"].encode(), time.time() + life * 0.8
    return {v["path"]: tokens[key][0]}


def trust_bundle(pod, v):
    all_of = api("GET", "/apis/certificates.k8s.io/v1/clustertrustbundles")
    roots = [b["spec"]["trustBundle"] for b in all_of["items"]
             if b["metadata"]["name"] == v.get("name") or
             v.get("signerName") and b["spec"].get("signerName") == v["signerName"]]
    if not roots and not v.get("optional"):
        raise RuntimeError("there is no such ClusterTrustBundle")
    return {v["path"]: "".join(roots).encode()} if roots else {}


certificates = {}  # path of the chain -> files, when to renew


def pod_certificate(pod, v):
    """The key is made here; the API server vouches for the pod."""
    path = v["certificateChainPath"]
    if path in certificates and time.time() < certificates[path][1]:
        return certificates[path][0]
    run = lambda *a: subprocess.run(a, check=True, capture_output=True).stdout
    key = run("openssl", "genpkey", "-algorithm", "EC", "-pkeyopt",
              "ec_paramgen_curve:P-256")
    csr = subprocess.run(
        ["openssl", "req", "-new", "-key", "/dev/stdin", "-subj", "/",
         "-outform", "DER"], input=key, check=True, capture_output=True).stdout
    account = pod["spec"]["serviceAccountName"]
    node = pod["spec"]["nodeName"]
    where = f"/apis/certificates.k8s.io/v1/namespaces/{NS}/podcertificaterequests"
    o = api("POST", where, {"metadata": {"generateName": NAME + "-"}, "spec": {
        "signerName": v["signerName"], "podName": NAME,
        "podUID": pod["metadata"]["uid"], "serviceAccountName": account,
        "serviceAccountUID":
            api("GET", core("serviceaccounts", account))["metadata"]["uid"],
        "nodeName": node,
        "nodeUID": api("GET", f"/api/v1/nodes/{node}")["metadata"]["uid"],
        "unverifiedUserAnnotations": v.get("userAnnotations"),
        "stubPKCS10Request": base64.b64encode(csr).decode()}})
    while not (o.get("status") or {}).get("conditions"):
        if ending.wait(0.1):
            raise RuntimeError("the pod ends")
        o = api("GET", f"{where}/{o['metadata']['name']}")
    status = o["status"]
    if status["conditions"][0]["type"] != "Issued":
        raise RuntimeError(f"no certificate: {status['conditions'][0]}")
    refresh = time.mktime(time.strptime(status["beginRefreshAt"],
                                        "%Y-%m-%dT%H:%M:%SZ")) - time.timezone
    files = {path: status["certificateChain"].encode(), v["keyPath"]: key}
    certificates[path] = files, refresh
    return files


SOURCES = {"configMap": config_map, "secret": secret, "downwardAPI": downward,
           "serviceAccountToken": token, "clusterTrustBundle": trust_bundle,
           "podCertificate": pod_certificate}


def content(pod, v):
    """The files of a volume that follows objects; None: it does not."""
    if "projected" in v:
        files = {}
        for source in v["projected"]["sources"]:
            (kind, what), = source.items()
            files.update(SOURCES[kind](pod, what))
        return files
    for kind in ("configMap", "secret", "downwardAPI"):
        if kind in v:
            return SOURCES[kind](pod, v[kind])
    return None


def swap(pod, v, files):
    """As kubelet does: readers see all files change at once."""
    folder = folder_of(v)
    group = pod["spec"].get("securityContext", {}).get("fsGroup")
    now = f"..{time.time_ns()}"
    os.makedirs(f"{folder}/{now}")
    for name, data in files.items():
        at = f"{folder}/{now}/{name}"
        os.makedirs(os.path.dirname(at), exist_ok=True)
        with open(at, "wb") as f:
            f.write(data)
        os.chown(at, -1, group or -1)
        os.chmod(at, v.get("secret", {}).get("defaultMode", 0o644))
    link = f"{folder}/..data"
    old = os.readlink(link) if os.path.islink(link) else None
    os.symlink(now, link + "_tmp")
    os.replace(link + "_tmp", link)
    for name in files:
        top = name.split("/")[0]
        if not os.path.islink(f"{folder}/{top}"):
            os.symlink(f"..data/{top}", f"{folder}/{top}")
    if old:
        for gone in set(os.listdir(f"{folder}/{old}")) - set(os.listdir(link)):
            os.unlink(f"{folder}/{gone}")
        shutil.rmtree(f"{folder}/{old}")


def folder_of(v):
    return f"{STATE}/{v['name']}"


def make_volumes(pod):
    seen = {}
    group = pod["spec"].get("securityContext", {}).get("fsGroup")
    for v in pod["spec"].get("volumes", []):
        folder = folder_of(v)
        keeps = "persistentVolumeClaim" in v
        if not keeps:
            shutil.rmtree(folder, ignore_errors=True)
        if not os.path.isdir(folder):
            os.makedirs(folder)
            os.chmod(folder, 0o755 if keeps else 0o777)
            if keeps:  # a new file system
                os.mkdir(f"{folder}/lost+found", 0o700)
        if keeps and group:  # fsGroup, for a driver that knows no better
            for top, dirs, files in os.walk(folder):
                for name in ["."] + files:
                    at = f"{top}/{name}"
                    os.chown(at, -1, group)
                    mode = os.stat(at).st_mode & 0o7777
                    os.chmod(at, mode | (0o2770 if name == "." else 0o660))
        files = content(pod, v)
        if files is not None:
            swap(pod, v, files)
            seen[v["name"]] = files
    return seen


def refresh(pod, seen):
    """Kubelet takes up to a minute for it."""
    while not ending.wait(0.5):
        for v in pod["spec"].get("volumes", []):
            if v["name"] not in seen:
                continue
            try:
                files = content(pod, v)
            except (RuntimeError, OSError) as why:
                print(f"{v['name']}: {why}", file=sys.stderr, flush=True)
                continue
            if files != seen[v["name"]]:
                swap(pod, v, files)
                seen[v["name"]] = files


# ---- Containers ----

def field(pod, path):
    if path == "status.podIP" or path == "status.hostIP":
        return IP
    o = pod
    for part in re.findall(r"[^.\[\]']+", path):
        o = o.get(part, "") if isinstance(o, dict) else ""
    return o


def variables(pod, container):
    env = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin", "HOME": "/",
           "HOSTNAME": NAME, "KUBERNETES_SERVICE_HOST": SERVER.split(":")[0],
           "KUBERNETES_SERVICE_PORT": SERVER.split(":")[1],
           # Without it, Istio's agent probes the clouds' metadata addresses.
           "CLOUD_PLATFORM": "none"}
    for e in container.get("env", []):
        source = e.get("valueFrom", {})
        if "fieldRef" in source:
            env[e["name"]] = field(pod, source["fieldRef"]["fieldPath"])
        elif ref := source.get("secretKeyRef"):
            if value := secret(pod, ref).get(ref["key"]):
                env[e["name"]] = value.decode()
        elif "resourceFieldRef" in source:
            memory = "memory" in source["resourceFieldRef"]["resource"]
            env[e["name"]] = str(1 << 30) if memory else "1"
        else:
            env[e["name"]] = expand(e.get("value", ""), env)
    return env


def expand(text, env):
    return re.sub(r"\$\(([A-Z_a-z0-9]+)\)",
                  lambda m: env.get(m.group(1), m.group(0)), text)


def hosts():
    """What the cluster's name server would say."""
    lines = ["127.0.0.1 localhost"] + [f"{ip} {name}" for name, ip in HOSTS]
    for s in api("GET", "/api/v1/services")["items"]:
        name, ns = s["metadata"]["name"], s["metadata"]["namespace"]
        ip = s["spec"].get("clusterIP")
        if ip and ip != "None":
            lines.append(f"{ip} {name}.{ns} {name}.{ns}.svc "
                         f"{name}.{ns}.svc.cluster.local")
    return "\n".join(lines) + "\n"


ROOT = r"""
set -eu
r=$1
mount --make-rprivate /
mount -t tmpfs -o mode=755 tmpfs "$r"
mkdir -p "$r"/usr/local/bin "$r"/etc "$r"/proc "$r"/dev "$r"/sys "$r"/tmp "$r"/run "$r"/var/lib
chmod 1777 "$r/tmp"
ln -s ../run "$r/var/run"
for d in bin sbin lib lib64 share; do
	[ ! -d "/usr/$d" ] || { mkdir "$r/usr/$d"; mount --bind "/usr/$d" "$r/usr/$d"; }
	[ ! -e "/$d" ] || ln -s "usr/$d" "$r/$d"
done
for f in passwd group nsswitch.conf ld.so.cache ld.so.conf alternatives ssl; do
	[ ! -e "/etc/$f" ] || cp -a "/etc/$f" "$r/etc"
done
cp "$2/hosts" "$r/etc/hosts"
: >"$r/etc/resolv.conf"
mount -t proc proc "$r/proc"
mount --rbind /dev "$r/dev"
mount --rbind /sys "$r/sys"
"""


def start(pod, container):
    """The container's process; its output goes where ours does."""
    name = container["name"]
    image = f"{IMAGES}/{container['image'].split('/')[-1].split(':')[0]}"
    room = f"{STATE}/.{name}"
    shutil.rmtree(room, ignore_errors=True)
    os.makedirs(f"{room}/root")
    with open(f"{room}/hosts", "w") as f:
        f.write(hosts())
    script = ROOT
    for top, _, files in os.walk(image):
        for f in files:
            at = f"{top}/{f}"[len(image):]
            script += (f'mkdir -p "$r{os.path.dirname(at)}"; : >"$r{at}"\n'
                       f'mount --bind "{image}{at}" "$r{at}"\n')
    mounts = container.get("volumeMounts", [])
    for m in sorted(mounts, key=lambda m: len(m["mountPath"])):
        script += (f'mkdir -p "$r{m["mountPath"]}"\nmount --bind '
                   f'"{STATE}/{m["name"]}" "$r{m["mountPath"]}"\n')
    both = {**pod["spec"].get("securityContext", {}),
            **container.get("securityContext", {})}
    usual = 1337 if both.get("runAsNonRoot") else 0  # of Istio's images
    user, group = both.get("runAsUser", usual), both.get("runAsGroup", usual)
    groups = str(both.get("fsGroup", group))
    if both.get("readOnlyRootFilesystem"):
        script += 'mount -o remount,ro "$r"\n'
    script += f'shift 2; chroot "$r" setpriv --reuid {user} --regid {group} --groups {groups} '
    if user != 0:
        script += "--no-new-privs --bounding-set -all --inh-caps -all "
    # As the namespace's first process bash takes all others with it.
    script += '"$@" &\ntrap "kill -TERM $!" TERM\nwait $! || rc=$?\n'
    script += 'wait $! || rc=$?\nexit ${rc:-0}\n'
    with open(f"{room}/start", "w") as f:
        f.write(script)
    env = variables(pod, container)
    command = container.get("command")
    if not command:
        with open(f"{image}/entrypoint") as f:
            command = f.read().split()
    args = [expand(a, env) for a in command + container.get("args", [])]
    return subprocess.Popen(
        ["setpriv", "--pdeathsig", "KILL", "ip", "netns", "exec", NETNS,
         "unshare", "--mount", "--pid", "--fork", "--kill-child",
         "bash", f"{room}/start", f"{room}/root", room] + args, env=env)


def keep(pod, container, running):
    """Started again whenever it ends."""
    while not ending.is_set():
        running[container["name"]] = p = start(pod, container)
        print(f"{container['name']}: ended with {p.wait()}",
              file=sys.stderr, flush=True)
        ending.wait(0.3)


# ---- What others see of the pod ----

def probe(container):
    p = container.get("readinessProbe", {}).get("httpGet")
    if p is None:
        return True
    ports = {x.get("name"): x["containerPort"] for x in container.get("ports", [])}
    try:
        c = http.client.HTTPConnection(IP, int(ports.get(p["port"], p["port"])),
                                       timeout=2)
        c.request("GET", p.get("path", "/"))
        return c.getresponse().status == 200
    except OSError:
        return False


def put_endpoints(pod, ready):
    labels = pod["metadata"].get("labels", {})
    for s in api("GET", core("services"))["items"]:
        wanted = s["spec"].get("selector")
        if not wanted or any(labels.get(k) != v for k, v in wanted.items()):
            continue
        name, over = s["metadata"]["name"], ending.is_set()
        seen = ready or s["spec"].get("publishNotReadyAddresses", False)
        ports = {x.get("name"): x["containerPort"]
                 for c in pod["spec"]["containers"] for x in c.get("ports", [])}
        api("PATCH", f"/apis/discovery.k8s.io/v1/namespaces/{NS}/endpointslices/"
            f"{name}-{NAME}?fieldManager=kubelet&force=true",
            {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
             "metadata": {"name": f"{name}-{NAME}",
                          "labels": {"kubernetes.io/service-name": name}},
             "addressType": "IPv4",
             "endpoints": [{
                 "addresses": [IP], "targetRef":
                     {"kind": "Pod", "name": NAME, "namespace": NS,
                      "uid": pod["metadata"]["uid"]},
                 "nodeName": pod["spec"].get("nodeName"),
                 "conditions": {"ready": seen and not over, "serving": seen,
                                "terminating": over}}],
             "ports": [{"name": x.get("name", ""), "port": ports.get(
                 x.get("targetPort"), x.get("targetPort", x["port"]))}
                 for x in s["spec"]["ports"]]}, "application/apply-patch+yaml")


def drop_endpoints():
    for s in api("GET", core("services"))["items"]:
        api("DELETE", f"/apis/discovery.k8s.io/v1/namespaces/{NS}/endpointslices/"
            f"{s['metadata']['name']}-{NAME}")


def tell(pod, ready):
    word = "True" if ready else "False"
    api("PATCH", core("pods", NAME) + "/status", {"status": {
        "phase": "Running", "podIP": IP, "podIPs": [{"ip": IP}], "hostIP": IP,
        "hostIPs": [{"ip": IP}], "conditions": [
            {"type": t, "status": word if t.endswith("Ready") else "True"}
            for t in ("PodScheduled", "Initialized", "ContainersReady", "Ready")]}},
        "application/merge-patch+json")
    put_endpoints(pod, ready)


# ---- The pod ----

def make_network(pod):
    run = lambda words: subprocess.run(words.split(), check=True)
    last = IP.split(".")[-1]
    for old in (["link", "del", "v" + last], ["netns", "del", NETNS]):
        subprocess.run(["ip"] + old, capture_output=True)
    run(f"ip netns add {NETNS}")
    # The next pod with this address is found at once: neighbours know the link's.
    run(f"ip link add v{last} type veth peer name eth0 "
        f"address 02:00:00:00:01:{int(last):02x} netns {NETNS}")
    run(f"ip link set v{last} master br0 up")
    run(f"ip -n {NETNS} link set lo up")
    run(f"ip -n {NETNS} addr add {IP}/24 dev eth0")
    run(f"ip -n {NETNS} link set eth0 up")
    run(f"ip -n {NETNS} route add default via {IP[:IP.rindex('.')]}.1")
    for s in pod["spec"].get("securityContext", {}).get("sysctls", []):
        run(f"ip netns exec {NETNS} sysctl -q {s['name']}={s['value']}")


def main():
    # A handler may run while this thread holds the event's lock in wait().
    signal.signal(signal.SIGTERM, lambda *_: _thread.start_new_thread(ending.set, ()))
    os.makedirs(STATE, exist_ok=True)
    pod = api("GET", core("pods", NAME))
    make_network(pod)
    while True:
        try:
            seen = make_volumes(pod)
            break
        except RuntimeError as why:  # kubelet tries again, too
            print(why, file=sys.stderr, flush=True)
            if ending.wait(0.5):
                return
    spec = pod["spec"]
    stay = [c for c in spec.get("initContainers", [])
            if c.get("restartPolicy") == "Always"] + spec["containers"]
    for c in spec.get("initContainers", []):
        if c not in stay and start(pod, c).wait() != 0:
            sys.exit(f"{c['name']} failed")
    running = {}
    threads = [threading.Thread(target=keep, args=(pod, c, running), daemon=True)
               for c in stay]
    threads.append(threading.Thread(target=refresh, args=(pod, seen), daemon=True))
    for t in threads:
        t.start()
    was = None
    while not ending.wait(0.2):
        ready = all(probe(c) for c in stay)
        if ready != was:
            try:
                tell(pod, ready)
                was = ready
            except (RuntimeError, OSError) as why:
                print(why, file=sys.stderr, flush=True)
    put_endpoints(pod, bool(was))
    time.sleep(max(c.get("lifecycle", {}).get("preStop", {}).get("sleep", {})
                   .get("seconds", 0) for c in stay))
    for p in running.values():  # the process in its namespace, not unshare
        subprocess.run(["pkill", "-TERM", "-P", str(p.pid)])
    for p in running.values():
        try:
            p.wait(spec.get("terminationGracePeriodSeconds", 30))
        except subprocess.TimeoutExpired:
            p.kill()
    drop_endpoints()


main()
