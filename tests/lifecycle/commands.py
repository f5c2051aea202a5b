"""How operators run commands, and L7: a change takes the commands that the manual gives."""

import re
import time

from .violation import Violation

ROOT_KEY = ["--passphrase-file", "passphrase"]
# An election can come at any time on a loaded machine, and these messages say to try again.
AGAIN = re.compile(
    r"no leader|no quorum|outcome unknown|not freshly signed|(?<!will )try again(?! in \d{3})"
    r"|leadership|is catching up|too many (marks|tree head requests)"
)


def attempt(w, *words):
    began = time.monotonic()
    while True:
        result = w.quorate(*words)
        w.model.ztunnel_warned |= "two keys have the name" in result.err
        again = result.status == 3 or (result.status == 1 and AGAIN.search(result.err))
        if not again or not w.model.quorum() or time.monotonic() - began > w.options.deadline_s:
            return result
        time.sleep(1)


def supports(w, command, option):
    """For builds from before an option was added."""
    key = (w.release, command)
    if key not in w.memo:
        w.memo[key] = w.ask(command, "--help").out
    return option in w.memo[key]


def name(words):
    return f"`quorate {words[0]} {words[1]}`"


def failed(words, result):
    return Violation("L7", f"{name(words)} exits with {result.status}: {result.text[-600:]}")


def do(w, *words, allow=(0,)):
    """A command that needs no approval."""
    result = attempt(w, *words)
    if result.status not in allow:
        raise failed(words, result)
    return result


def signers(w, by=None):
    """Who signs a change that this operator, or else the first one, asks for."""
    first = by or w.model.operators[0]
    others = [o for o in reversed(w.model.admins()) if o is not first]
    return [first, *others][: w.model.signatures]


def request_in(result):
    found = re.search(r"order-[0-9a-f]+\.pem", result.err)
    return found[0] if found and result.status == 1 else None


def in_effect(result):
    return "already in effect" in result.err


def sign(w, request, by=None):
    """Returns what the signers were shown."""
    others = signers(w, by)[1:]
    return " ".join(do(w, "sign", request, "--yes", "--identity", o.name).text for o in others)


def change(
    w, *words, by=None, allow=(0,), refusal=None, submit=(), done=lambda: True, repeats=False
):
    """The command; with two signatures also `sign`, `submit`, and one repeat if that asks for it.

    `refusal` is a pattern for the reasons for which the manual lets the command be refused.  The
    result is then None.  `done` tells whether the change is complete, where a step has parts.
    A change that `repeats` one in effect may succeed without a request."""
    who = ["--identity", by.name] if by else []
    before = trust_state(w) if refusal else None
    result = attempt(w, *words, *who)
    request = request_in(result)
    lacks_issuers = w.model.level < 8 and "too large to include the issuers" in result.err
    if request and w.model.signatures > 1:
        # docs/how-to/upgrade.md: below level 8 a request holds 16 changes.
        in_parts = w.model.level < 8 and "cannot hold all" in result.err
        result = approve(w, request, words, by, submit)
        if request_in(result) or (result.status == 0 and not done()):
            if not in_parts:
                w.record(Violation("L7", f"{name(words)} is incomplete after sign and submit"))
            result = insist(w, result, words, by, done)
    elif result.status == 0 and w.model.signatures > 1 and not (repeats and in_effect(result)):
        raise Violation("L7", f"{name(words)} needed no second signature")
    if result.status == 1 and refusal and re.search(refusal, result.text):
        if trust_state(w) != before:
            raise Violation("L7", f"a refused command changed who is trusted: {result.text}")
        return None
    if result.status not in allow:
        raise failed(words, result)
    if lacks_issuers:  # docs/how-to/rotate-issuers.md: they go into the next request
        change(w, "root", "sign-crl", *ROOT_KEY)
    return result


def approve(w, request, words, by, submit=()):
    who = ["--identity", by.name] if by else []
    sign(w, request, by)
    result = attempt(w, "submit", request, *submit, *who)
    if re.search(r"^To finish, run", result.out + "\n" + result.err, re.M):
        return attempt(w, *words, *who)
    return result


def insist(w, result, words, by, done):
    """Completes a change that has taken too many commands, so that the history can go on."""
    for _ in range(12):
        if request := request_in(result):
            result = approve(w, request, words, by)
        elif result.status != 0 or done():
            break
        else:
            result = attempt(w, *words)
    return result


def recovery(w, *words):
    """docs/runbooks/disaster-recovery.md: the signed request goes to the command itself."""
    if w.model.signatures == 1:
        return do(w, *words)
    result = w.quorate(*words)
    if not (request := request_in(result)):
        raise failed(words, result)
    go_on = recovery if "in a later request" in sign(w, request) else do
    return go_on(w, *words, "--approval", request)


def trust_state(w):
    """The hash chain over the trust entries, at the node that has most of them."""
    heads = [w.http(node, 8080, "/head") for node in w.model.running()]
    return max((h.json()["index"], h.json()["chain"]) for h in heads if h.status == 200)[1]


def catch_up(w):
    """Each operator runs a command that verifies the log, as the manual asks after some changes."""
    for o in w.model.operators:
        result = attempt(w, "audit", "--identity", o.name)
        if result.status != 0:
            raise Violation("L4", f"the directory of {o.name} does not work: {result.text}", o)
