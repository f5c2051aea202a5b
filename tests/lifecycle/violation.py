"""What a check finds."""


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
