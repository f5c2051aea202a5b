"""How nodes are installed and run.  Procedures touch a node's machine only through this.

To add a way, write a class with the public methods of DataDirectories and list it below."""

import random
import re
import secrets
import shutil
import signal
import subprocess

from . import commands, hsm, partner, web
from .chart import HelmReleases
from .model import TRUST_DOMAIN
from .violation import Violation, check_stop

SEAL_KEY_SECTION = re.compile(r"(?m)^seal_key:\n(  .*\n)*")
STORE_SECTION = re.compile(r"(?m)^store:\n(  .*\n)*")
ADDED_SECTIONS = re.compile(r"(?m)^(outside|federation|publish):\n(  .*\n)*")
SETTINGS = ("raft.election_ms=500", f"acme.http_port={web.PORT}")


def as_options(settings):
    return [word for setting in settings for word in ("--set", setting)]


class DataDirectories:
    """Each node is a process with a directory for --data, and with a clock of its own."""

    @staticmethod
    def networks():
        """The /24 networks, of which a world takes a free one.  tests/lib.sh has lower ones."""
        numbers = random.SystemRandom().sample(range(3 * 256), 50)
        return [f"127.{252 + n // 256}.{n % 256}" for n in numbers]

    def __init__(self, world):
        self.w = world
        self.processes = {}

    def data(self, node):
        return f"{node.name}-{node.number}"

    def file(self, node, suffix):
        return self.w.folder / f"{self.data(node)}{suffix}"

    def new_address(self):
        return f"{self.w.web.net}.{self.w.model.fresh_number()}"

    # ---- What commands are told

    def create(self, node):
        """Prepares a machine, and returns the options with which `init` or a restore uses it."""
        node.address = self.new_address()
        self.set_clock(node, self.w.model.ahead_s)
        settings = list(SETTINGS)
        if self.w.config["keys"] == "pkcs11" and not node.witness:
            settings.append("issuer_key=" + hsm.new_key(self.w, self.data(node)))
        if self.w.config["seal-key"] == "external" and not node.before_1_2:
            settings.append(f"seal_key.file={self.new_seal_key(node)}")
        words = ["--cluster", node.name, "--data", self.data(node), "--listen", node.address]
        return words + as_options(settings)

    def init_options(self, node):
        return ["--trust-domain", TRUST_DOMAIN, *self.create(node)]

    def at(self, node):
        """The options with which `recover` and `log skip` find a stopped node's data."""
        return ["--data", self.data(node)]

    def journal(self, node):
        return [self.data(node)]

    def admit(self, node):
        """docs/how-to/replace-node.md, step 3."""
        w, token = self.w, self.file(node, ".token")
        create = ["token", "create", "--cluster", node.name, "--ttl", "2d", "--out", token.name]
        commands.change(w, *create, done=token.exists)
        witness = ["--witness"] if node.witness else []
        commands.do(
            w, "join", "--token-file", token.name, *self.create(node), *witness, "--no-wait"
        )
        self.start(node)

        def pending():
            listed = [w.monitor(member, "/v1/join").text for member in w.model.quorum()]
            return all(f'"{node.name}"' in text for text in listed)

        w.wait_for("L7", f"the join request of {node.name} is listed", pending)
        commands.change(w, "issuer", "approve", node.name, *commands.ROOT_KEY)

    def rejoin(self, node, *command):
        """docs/runbooks/disaster-recovery.md.  The command needs the node's HSM too."""
        if self.w.config["keys"] == "pkcs11":
            hsm.bring_back(self.w, self.data(node))
        commands.change(self.w, *command, *self.at(node))
        self.start(node)

    def restore(self, node, *options, refusal=None):
        """docs/runbooks/lost-volume.md.  The node is stopped, and its HSM is not lost.

        After a `refusal` the result is None, and the node has its volume as before."""
        key, config = self.seal_key(node), self.file(node, "/node.yaml").read_text()
        in_hsm = re.findall(r'(?m)^issuer_key: "(pkcs11:.*)"', config)
        words = as_options([*SETTINGS, *(f"issuer_key={uri}" for uri in in_hsm)])
        words += ["--seal-key", key] * bool(key)
        self.w.note(f"{node.name} loses its volume")
        volume, gone = self.file(node, ""), self.file(node, f".lost-{len(self.w.transcript)}")
        volume.rename(gone)
        if in_hsm:
            hsm.bring_back(self.w, self.data(node))
        words = ["member", "restore", node.name, *self.at(node), *words, *options]
        if result := commands.change(self.w, *words, refusal=refusal):
            shutil.rmtree(gone)
            self.start(node)
        else:
            gone.rename(volume)
        return result

    def copy_volume(self, node):
        """The node is stopped."""
        self.w.note(f"the volume of {node.name} is copied")
        shutil.rmtree(self.file(node, ".copy"), ignore_errors=True)
        self.w.tool("cp", "-a", "--sparse=always", self.file(node, ""), self.file(node, ".copy"))

    def swap_volume(self, node):
        """The node is stopped."""
        self.w.note(f"the volume of {node.name} and its copy change places")
        volume, copy, spare = (self.file(node, suffix) for suffix in ("", ".copy", ".spare"))
        volume.rename(spare)
        copy.rename(volume)
        spare.rename(copy)

    def skip(self, index, first, others):
        """docs/runbooks/poison-entry.md.  All nodes are stopped."""
        commands.do(self.w, "log", "skip", index, *self.at(first), *commands.ROOT_KEY)
        for node in others:
            skips = self.file(first, "/node/skips"), self.file(node, "/node/skips")
            skips[1].mkdir(exist_ok=True)
            shutil.copy(skips[0] / str(index), skips[1])

    def move(self, node):
        """Gives a stopped node another address; returns the operands of `member set-address`."""
        old, node.address = node.address, self.new_address()
        config = self.file(node, "/node.yaml")
        text = config.read_text().replace(f'{old}"', f'{node.address}"')
        config.write_text(text.replace(f"{old}:", f"{node.address}:"))
        return [node.name, node.address]

    def published(self, node):
        """The roots and the CRLs that workloads get from this node."""
        return [self.w.http(node, 8080, path).text for path in ("/bundle.pem", "/crl.pem")]

    def sent_to_proxies(self, node):
        """The same from `publish.dir`, which also shows a suspension."""
        names = ("root-cert.pem", "ca-crl.pem")
        return [self.file(node, f".mesh/{name}").read_text() for name in names]

    def deny_rules(self, _):
        """The principals that the node's cluster denies, or None if it has no deny rules."""
        return None

    # ---- The seal key

    def seal_key(self, node):
        """The name of its external key, or ""."""
        found = re.search(r'seal_key:\n  file: "(.*)"', self.file(node, "/node.yaml").read_text())
        return found[1] if found else ""

    def new_seal_key(self, node):
        file = self.file(node, f".seal-{len(self.w.steps)}")
        file.touch(0o600)
        file.write_text(secrets.token_hex(32))
        return file

    def change_seal_key(self, node, external):
        """The node is stopped."""
        config, new = self.file(node, "/node.yaml"), self.new_seal_key(node) if external else ""
        section = f'seal_key:\n  file: "{new}"\n  previous_file: "{self.seal_key(node)}"\n'
        config.write_text(SEAL_KEY_SECTION.sub("", config.read_text()) + section)

    def delete_seal_key(self, _, name):
        (self.w.folder / name).unlink()

    # ---- The machine

    def start(self, node):
        w = self.w
        w.note(f"start {node.name} at {node.address}" + f", {node.release}" * bool(node.release))
        config = self.file(node, "/node.yaml")
        fetch = "outside:\n  crl_interval_s: 2\n"
        if partner.is_supported(w, node):
            fetch += "  bundle_interval_s: 1\n"
            fetch += f"federation:\n  spiffe_port: {partner.PORT}\n" * (not node.witness)
        self.file(node, ".mesh").mkdir(exist_ok=True)
        fetch += f"publish:\n  dir: {self.file(node, '.mesh')}\n"
        text = ADDED_SECTIONS.sub("", config.read_text())
        text = SEAL_KEY_SECTION.sub("", text) if node.before_1_2 else text
        config.write_text(text if node.release == "1.0.0" else text + fetch)
        env = w.env | {
            "LD_PRELOAD": f"{w.tools}/cut.so {w.tools}/skew.so",
            "SKEW_FILE": str(self.file(node, ".clock")),
            "CUT_FILE": str(self.file(node, ".cut")),
        }
        if w.config["keys"] == "pkcs11":
            env["SOFTHSM2_CONF"] = hsm.take_away(w, self.data(node))
        words = [w.program("quorated", node.release), "--data", self.file(node, "")]
        with self.file(node, ".log").open("a") as log:
            self.processes[node] = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *words],
                env=env, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            )  # fmt: skip
        node.running = True
        node.starts += 1

    def stop(self, node, how="stop"):
        self.w.note(f"{how} {node.name}")
        process = self.processes.pop(node)
        node.running = False
        process.send_signal(signal.SIGKILL if how == "kill" else signal.SIGTERM)
        try:
            process.wait(self.w.options.deadline_s)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            raise Violation("L3", f"{node.name} does not stop", node) from None
        check_stop(node, process.returncode)

    def set_reserve(self, node, size):
        """The node is stopped."""
        self.w.note(f"store.reserve of {node.name} is {size}")
        config = self.file(node, "/node.yaml")
        section = f"store:\n  reserve: {size}\n"
        config.write_text(STORE_SECTION.sub("", config.read_text()) + section)

    def set_cut(self, node, cut):
        self.w.note(f"{'cut' if cut else 'heal'} the links of {node.name}")
        node.cut = cut
        self.file(node, ".cut").touch() if cut else self.file(node, ".cut").unlink()

    def set_clock(self, node, ahead_s):
        self.w.set_clock(self.file(node, ".clock"), ahead_s)

    def log(self, node, lines):
        path = self.file(node, ".log")
        text = path.read_text(errors="replace") if path.exists() else ""
        return [line for line in text.splitlines() if not line.startswith("cut.so")][-lines:]

    def exited(self):
        """A violation for each node that has ended by itself."""
        for node, process in self.processes.items():
            if process.poll() is not None:
                why = f"exit status {process.returncode}: {' '.join(self.log(node, 1))}"
                yield Violation("L3", f"{node.name} does not run: {why}", node)

    def close(self):
        for process in self.processes.values():
            process.kill()
            process.wait()


INSTALLATIONS = {"data": DataDirectories, "chart": HelmReleases}
