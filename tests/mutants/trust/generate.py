"""Copies a C file with each of its mutants as a run-time switch (switch.h).

usage: generate.py SOURCE COPY [COMPILER FLAG...]

COPY.json lists the mutants, and those that a rule excludes.  ../README.md states the operators
and the rules.
"""

import hashlib
import json
import re
import sys
from collections import Counter
from pathlib import Path

import syntax

LOGICAL = ("&&", "||")
COMPARISONS = ("==", "!=", "<", "<=", ">", ">=")
ALLOCATES = re.compile(
    r"(m|c|re)alloc|strn?dup|buf_(add\w*|reserve|printf)|json_(pack|dumps)"
    r"|([A-Z]|sk_)\w*_(new|dup|push|set[01]?|add[01]?)(_\w+)?"
)
HOLDS_RESULT = re.compile(r"^struct (\w+) \{[^}]*\bstruct ca_result \*", re.M)
REPORTS_FAULT = re.compile(r"\b(err_nomem|E_NOMEM|openssl_fault|strerror|failed)\b")


def operands(node, operator):
    """Those of a chain of one operator, however it is parenthesized."""
    if node.bare().operator != operator:
        return [node]
    return [o for child in node.bare().children for o in operands(child, operator)]


def unnegated(node, value=True):
    """What stands under any `!`, and the value that it needs for `node` to have `value`."""
    node = node.bare()
    return unnegated(node.children[0], not value) if node.operator == "!" else (node, value)


def tested(node):
    """The variable or call whose result a condition tests: x of !x, x != 0 or (y = x) == 0."""
    node = unnegated(node)[0]
    if node.operator in COMPARISONS:
        node = node.children[0].bare()
    return node.children[1].bare() if node.operator == "=" else node


def callee(node):
    """The name that the source calls, which may be a macro's."""
    called = re.match(r"(\w+)\(", node.text)
    return called[1] if called and not node.operator else ""


def compares_status(node):
    node = unnegated(node)[0]
    if node.operator not in ("==", "!="):
        return False
    left = node.children[0].bare()
    return left.type == "enum code" and (left.kind == "name" or left.operator == "=")


def is_verdict(path, node):
    """A call's status may be a refusal, except in src/ca, which has struct ca_result for those."""
    return not path.startswith("src/ca/") and any(tested(n).kind == "call" for n in leaves(node))


def is_propagation(node):
    bare = unnegated(node)[0]
    if bare.operator in LOGICAL:
        return all(is_propagation(child) for child in bare.children)
    if compares_status(bare):
        return bare.children[1].text == "E_OK"
    return bare.text == "ok" or callee(bare) == "refused"


def is_allocation(node):
    bare = unnegated(node)[0]
    if bare.operator in LOGICAL:
        return all(is_allocation(c) or is_propagation(c) for c in bare.children)
    return ALLOCATES.fullmatch(callee(tested(bare))) is not None


def leaves(node):
    bare = unnegated(node)[0]
    if bare.operator not in LOGICAL:
        return [bare]
    return [leaf for child in bare.children for leaf in leaves(child)]


def reports_fault(branch):
    simple = not any(n.kind == "if" for n in branch.walk())
    return simple and branch.bare().operator != "?" and REPORTS_FAULT.search(branch.text)


def rule_of_if(condition, branch):
    """The rule that excludes a whole `if`, or None."""
    if reports_fault(branch):
        return "system fault"
    if branch.text == "return rc" and all(compares_status(n) for n in leaves(condition)):
        return "propagation"
    return None


def rule_of_choice(branches):
    if any(reports_fault(branch) for branch in branches):
        return "system fault"
    return "wording" if all(branch.bare().kind == "string" for branch in branches) else None


def records_refusal(node):
    """Does it hand a struct ca_result to a check, which would write its refusal there?"""
    types = {f"struct {name} *" for name in ("ca_result", *HOLDS_RESULT.findall(node.source))}
    return any(
        n.kind == "call"
        and n.name != "refused"
        and any(a.type.removeprefix("const ") in types for a in n.children[1:])
        for n in node.walk()
    )


def loop_condition(loop):
    """libclang leaves out the absent parts of a `for`, so look for the semicolons."""
    if loop.kind != "for":
        return loop.children[0 if loop.kind == "while" else 1]
    for part in loop.children[:-1]:
        before, after = loop.source[: part.start].rstrip(), loop.source[part.end :].lstrip()
        if before.endswith(";") and after.startswith(";"):
            return part
    return None


class Function:
    """Finds the mutants of one function: (node, forced value, excluding rule or None)."""

    def __init__(self, node):
        self.found = []
        self.returns_bool = node.type.startswith(("bool (", "_Bool ("))
        self.bounds = set()
        self.visit(node)

    def guard(self, node, values, rule=None):
        """Forces the condition to each of `values`, and drops each operand in turn."""
        bare = unnegated(node)[0]
        parts = operands(bare, bare.operator) if bare.operator in LOGICAL else []
        neutral = bare.operator == "&&"
        if len(parts) == 2 and callee(parts[1].bare()) == "forbid" and bare is node.bare():
            self.guard(parts[0], [True], rule)
            self.visit(parts[1])
            return
        for value in values:
            # Whatever test notices one dropped operand notices that all are dropped.
            if not parts or unnegated(node, value)[1] != neutral:
                self.found.append((node, value, rule or self.rule_of(node)))
        for part in parts:
            # In `if (wanted && !done()) fault`, only the last operand is the fault.
            decides = rule == "system fault" and neutral and part is not parts[-1]
            forced = [] if callee(part.bare()) == "forbid" else [neutral]
            self.guard(part, forced, None if decides else rule)
        if not parts:
            self.visit(bare)

    def rule_of(self, node):
        if node.bare() in self.bounds:
            return "loop bound"
        if is_propagation(node):
            return "propagation"
        return "allocation" if is_allocation(node) else None

    def loop(self, node):
        condition = loop_condition(node)
        step = node.children[-2] if node.kind == "for" and len(node.children) > 1 else condition
        if condition is not None and step is not condition:
            stepped = {n.name for n in step.walk() if n.kind == "name"}
            self.bounds |= {
                leaf
                for leaf in leaves(condition)
                if leaf.operator in ("<", "<=", ">", ">=")
                and any(n.kind == "name" and n.name in stepped for n in leaf.walk())
            }
        for child in node.children:
            if child is condition:
                self.guard(child, [])
            else:
                self.visit(child)

    def visit(self, node):
        rest = node.children
        written = node.source.startswith(node.kind, node.start)  # and not by a macro
        if node.kind == "variable" and node.text.startswith("static "):
            return
        if node.kind == "if" and written:
            self.guard(rest[0], [False], rule_of_if(rest[0], rest[1]))
            rest = rest[1:]
        elif node.operator == "?":
            self.guard(rest[0], [False, True], rule_of_choice(rest[1:]))
            rest = rest[1:]
        elif node.kind in ("for", "while", "do") and written:
            return self.loop(node)
        elif node.operator in LOGICAL:
            return self.guard(node, [True])
        elif node.kind == "return" and written and self.returns_bool:
            if rest[0].bare().operator in (*COMPARISONS, "!"):
                return self.guard(rest[0], [True])
        for child in rest:
            self.visit(child)


def mutants_of(path, flags):
    mutants = []
    for function in syntax.functions(path, flags):
        seen = Counter()
        for node, value, rule in sorted(Function(function).found, key=lambda m: m[0].start):
            if rule == "propagation" and is_verdict(path, node):
                rule = None
            change = f"{node.bare().text} -> {str(value).lower()}"
            seen[change] += 1
            change += f" #{seen[change]}" if seen[change] > 1 else ""
            digest = hashlib.sha256(f"{path} {function.name} {change}".encode()).hexdigest()
            mutants.append({
                "id": digest[:16], "file": path, "function": function.name, "change": change,
                "line": node.source.count("\n", 0, node.start) + 1, "excluded": rule,
                "start": node.start, "end": node.end, "value": int(value),
                "skips": records_refusal(node),
            })  # fmt: skip
    return mutants


def with_switches(path, mutants):
    """The source, line for line, with a switch around each condition."""
    source, edits = syntax.read_source(path), []
    for order, m in enumerate(sorted(mutants, key=lambda m: (m["start"], -m["end"]))):
        macro = "MUTANT_SKIP" if m["skips"] else "MUTANT"
        edits.append((m["start"], 1, order, f"{macro}(0x{m['id']}U, {m['value']}, ("))
        edits.append((m["end"], 0, -order, "))"))
    for at, _, _, text in sorted(edits, reverse=True):
        source = source[:at] + text + source[at:]
    return f'#include "switch.h"\n#line 1 "{path}"\n{source}'


def main(path, copy, *flags):
    mutants = mutants_of(path, flags)
    text = with_switches(path, mutants)
    Path(copy + ".json").write_text(json.dumps(mutants))
    Path(copy).write_text(text, encoding="latin-1")


if __name__ == "__main__":
    main(*sys.argv[1:])
