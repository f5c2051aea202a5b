"""docs/how-to/manage-operators.md and docs/runbooks/lost-key.md."""

from .. import clients, hsm
from ..commands import ROOT_KEY, change, do
from ..model import Operator
from ..violation import Violation


def can_add(m):
    roles = ["admin", "revoker", "auditor"]
    return m.quorum() and len(m.operators) < 4 and {"role": roles, "signer": ["admins", "root"]}


def add(w, role, signer):
    new = Operator(f"{role}{len(w.model.former_operators) + len(w.model.operators)}", role)
    words = ["operator", "add", new.name, "--new", new.name, "--role", role]
    words += hsm.option(w, "--operator-key", new.name)
    if signer == "root":
        do(w, *words, "--by-root", *ROOT_KEY)
    else:
        change(w, *words)
    new.added = w.model.now()
    w.model.operators.append(new)


def can_remove(m):
    return m.quorum() and {"name": [o.name for o in m.operators[1:]]}


def remove(w, name):
    m = w.model
    gone = next(o for o in m.operators if o.name == name)
    if len([o for o in m.admins() if o is not gone]) < m.signatures:
        change(w, "operator", "remove", name, allow=(), refusal="signatures|administrator")
        return
    m.operators.remove(gone)
    m.former_operators.append(gone)
    change(w, "operator", "remove", name)

    def locked_out(_):
        if w.ask("status", "--identity", name, *clients.server(m.quorum()[0])).status == 0:
            yield Violation("L4", f"the directory of {name} works after the removal", gone)

    w.eventually(locked_out)
