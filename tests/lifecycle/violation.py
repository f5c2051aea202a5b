"""What a check finds."""

import signal


class Violation(Exception):
    """An invariant does not hold.  A check yields it; a procedure that cannot go on raises it."""

    def __init__(self, invariant, text, subject=None):
        super().__init__(f"{invariant}: {text}")
        self.invariant = invariant
        self.text = text
        self.subject = subject  # the model's certificate, node or operator that it is about


class HistoryEnds(Exception):
    """A violation was recorded after which the model no longer describes the trust domain."""


class Refused(Exception):
    """A client got no certificate."""


def check_stop(node, status):
    """A shell reports a signal as 128 more than its number.  Past releases could crash."""
    number = -status if status < 0 else status - 128
    if number > 0 and number not in (signal.SIGTERM, signal.SIGKILL) and not node.release:
        raise Violation("L3", f"{node.name} crashes with signal {number} as it stops", node)
