package main

// The evidence about offline issuance, and its rules.  O1 to O7 are the invariants of ADR 69.

import (
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A Statement is a signed CRL: its node's issuance up to At is in the log before Index.
type Statement struct {
	Node           uint64
	Issuer         string
	Index          int64
	At, NextUpdate time.Time
}

// Audit is what `quorate log verify --all` says about offline issuance in the end.
type Audit struct {
	Gaps        []Gap
	Late        int
	Implausible []struct {
		Index int64
		Why   string
	}
}

type Gap struct {
	Node        uint64
	From, Until time.Time
}

const (
	byIdentity  = "identity"
	byPod       = "pod"
	bySerial    = "serial"
	byNamespace = "namespace"
	// A selection and a block in one envelope, which together cover what a workload's block does.
	byNamespaceBlock = "namespace block"
)

// A Revocation is the one `quorate revoke` of a suspect, and what the command said.
type Revocation struct {
	Identity, By, Serial string
	From, Until          time.Duration
	Logged, Refused      bool
	Unanswered           bool     // a node may have received it after Until, which widens a selection (ADR 87)
	Journaled, InForce   []uint64 // nodes
	Lift                 *Lift    // nil: there was none, or it was refused
	Probes               []Probe
}

type Lift struct {
	From, Until time.Duration
	Accepted    bool // by the log; otherwise it is only journaled, or its outcome is unknown
	Offline     bool // a node may have journaled it
	Journaled   []uint64
}

func (r Revocation) blocks() bool {
	return r.By == byIdentity || r.By == byPod || r.By == byNamespaceBlock
}

// The log's time can stay ahead for this long after a clock was set right.
const clockEcho = 25 * time.Second

// clocksRight: no clock was wrong at that time, so the nodes' times and the clients' compare.
func (e *Evidence) clocksRight(from, until time.Duration) bool {
	return !e.anyFault(from-clockEcho, until, func(f Fault) bool { return strings.HasPrefix(f.Kind, "clock-") })
}

func (e *Evidence) anyFault(from, until time.Duration, wanted func(Fault) bool) bool {
	return slices.ContainsFunc(e.Steps, func(s Step) bool {
		return slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.From < until && from < f.Until && wanted(f) })
	})
}

func (e *Evidence) wall(t time.Duration) time.Time { return e.Began.Add(t) }

// issuerNodes also has the issuers that the last view no longer lists.
func (e *Evidence) issuerNodes() map[string]uint64 {
	nodes := map[string]uint64{}
	for _, s := range e.Statements {
		nodes[s.Issuer] = s.Node
	}
	return nodes
}

func (h Held) issuerID() string {
	leaf, err := x509.ParseCertificate(h.Leaf)
	if err != nil {
		return ""
	}
	return hex.EncodeToString(leaf.AuthorityKeyId)
}

func (e *Evidence) lastStatement(wanted func(Statement) bool) (last Statement) {
	for _, s := range e.Statements {
		if wanted(s) && s.At.After(last.At) {
			last = s
		}
	}
	return last
}

// inGap: it was issued in a gap that the auditor is told of.
func (e *Evidence) inGap(h Held) bool {
	node := e.giver(e.issuerNodes(), h)
	return slices.ContainsFunc(e.Audit.Gaps, func(g Gap) bool {
		return g.Node == node && (!e.clocksRight(g.From.Sub(e.Began), h.Until) ||
			!e.wall(h.Until).Before(g.From) && e.wall(h.From).Before(g.Until))
	})
}

// ---- Rules ----

// O3, and that a record says truly when it was issued.
func withinWindow(e *Evidence, broken complaint) {
	nodes, log := e.issuerNodes(), e.Finals[0].bySerial()
	for _, r := range e.Finals[0].Log {
		if r.Offline == nil {
			continue
		}
		node := e.signerAt(nodes[r.Issuer], r.Index)
		before := func(s Statement) bool { return s.Index < r.Index && !s.At.After(*r.Offline) }
		last := e.lastStatement(func(s Statement) bool { return e.speaksFor(s, node) && before(s) })
		if age := r.Offline.Sub(last.At); age > e.Window+time.Second {
			broken("%s was issued offline %v after node %d's last statement", r.Serial, age, node)
		}
		if crl := e.lastStatement(func(s Statement) bool { return s.Issuer == r.Issuer && before(s) }); r.NotAfter.After(crl.NextUpdate) {
			broken("%s outlives the last CRL of its issuer, which ends at %v", r.Serial, crl.NextUpdate)
		}
	}
	for _, h := range e.Held {
		if at := log[h.Serial].Offline; at != nil && e.clocksRight(h.From, h.Until) &&
			(at.Before(e.wall(h.From-time.Second)) || at.After(e.wall(h.Until+time.Second))) {
			broken("%s, given at %.1f s, is logged as issued at %.1f s", h.Serial, h.Until.Seconds(), at.Sub(e.Began).Seconds())
		}
	}
}

// O7: no record arrives after a statement that should have included it.
func statementsHold(e *Evidence, broken complaint) {
	nodes := e.issuerNodes()
	for _, r := range e.Finals[0].Log {
		if r.Offline == nil {
			continue
		}
		node := e.signerAt(nodes[r.Issuer], r.Index)
		if s := e.lastStatement(func(s Statement) bool { return e.speaksFor(s, node) && s.Index < r.Index }); r.Offline.Before(s.At) {
			broken("%s, issued at %v, is entry %d; node %d had stated in entry %d that the log was complete until %v",
				r.Serial, r.Offline, r.Index, s.Node, s.Index, s.At)
		}
	}
}

// O7, as an auditor sees it.  Only a lost disk excuses a gap, and only a wrong clock a doubtful time.
func auditIsTrue(e *Evidence, broken complaint) {
	if e.Window == 0 {
		return
	}
	for _, g := range e.Audit.Gaps {
		last := e.lastStatement(func(s Statement) bool { return s.Node == g.Node })
		if !slices.Contains(e.LostNodes, g.Node) || g.From.Before(last.At) || g.Until.Sub(g.From) != e.Window {
			broken("the gap %+v is not the window after a lost node's last statement, at %v", g, last.At)
		}
	}
	late := 0
	for _, r := range e.Finals[0].Log {
		if r.Offline != nil {
			late++
		}
	}
	if e.Audit.Late < late {
		broken("it counts %d late records, and the log lists %d such certificates", e.Audit.Late, late)
	}
	if len(e.Audit.Implausible) > 0 && e.clocksRight(0, theEnd) {
		broken("no clock was wrong, and it doubts the time of %+v", e.Audit.Implausible[0])
	}
}

// tookEffect: the log had it, or a journal that was not lost.
func (e *Evidence) tookEffect(r Revocation) bool {
	return r.Logged || r.Lift != nil && r.Lift.Accepted ||
		slices.ContainsFunc(r.Journaled, func(node uint64) bool { return !slices.Contains(e.LostNodes, node) })
}

// spares: the lift reaches the log before a later certificate of h's node does (ADR 105).
func (e *Evidence) spares(l Lift, h Held) bool {
	if l.Accepted || len(l.Journaled) == 0 {
		return l.Accepted
	}
	node := e.giver(e.issuerNodes(), h)
	return slices.Contains(l.Journaled, node) && !slices.Contains(e.LostNodes, node)
}

// covers says what the revocation must do to a certificate whose parent is not revoked.  If neither
// is true, the two raced or the command's outcome is unknown.
func (e *Evidence) covers(r Revocation, h Held) (must, mustNot bool) {
	sure := e.tookEffect(r)
	switch {
	case r.Refused:
		return false, true
	case r.By == bySerial:
		return sure && h.Serial == r.Serial, h.Serial != r.Serial
	case r.blocks() && r.Lift == nil:
		return sure, false
	case r.blocks():
		timed := e.clocksRight(min(h.From, r.From), max(h.Until, r.Lift.Until))
		widened := r.By == byNamespaceBlock && r.Unanswered
		return timed && sure && h.Until < r.Lift.From, timed && !widened && e.spares(*r.Lift, h) && h.From > r.Lift.Until
	}
	timed := sure && e.clocksRight(min(h.From, r.From), max(h.Until, r.Until))
	return timed && h.Until < r.From, timed && !r.Unanswered && h.From > r.Until
}

// mayBeJournaled: a journal may have held a revocation that covers the certificate.
func (e *Evidence) mayBeJournaled(c Record) bool {
	may := slices.ContainsFunc(e.History, func(op Operation) bool {
		return op.Unknown && (op.Object == "serial "+c.Serial || op.Object == "identity "+c.URI)
	})
	for _, r := range e.Revocations {
		if r.Identity == c.URI && !r.Refused && (len(r.Journaled) > 0 || r.Unanswered) {
			may = may || e.mayCover(r, c.Serial)
		}
	}
	return may && e.Window > 0
}

// mayCover follows renewals.  Of a certificate that reached no client, nothing can be excluded.
func (e *Evidence) mayCover(r Revocation, serial string) bool {
	i := slices.IndexFunc(e.Held, func(h Held) bool { return h.Serial == serial })
	if i < 0 {
		return true
	}
	_, mustNot := e.covers(r, e.Held[i])
	return !mustNot || e.Held[i].Parent != "" && e.mayCover(r, e.Held[i].Parent)
}

// eachSuspect visits the suspects' certificates.
func (e *Evidence) eachSuspect(visit func(Revocation, Held)) {
	revocations := map[string]Revocation{}
	for _, r := range e.Revocations {
		revocations[r.Identity] = r
	}
	for _, h := range e.Held {
		if r, there := revocations[h.Proven]; there {
			visit(r, h)
		}
	}
}

// O4.  The rule "revoked" then compares the log with the CRLs.
func coveredAreRevoked(e *Evidence, broken complaint) {
	log := e.Finals[0].bySerial()
	e.eachSuspect(func(r Revocation, h Held) {
		record, logged := log[h.Serial]
		must, mustNot := e.covers(r, h)
		if log[h.Parent].revokedInLog() {
			must, mustNot = true, false
		}
		if is := record.revokedInLog(); logged && (must && !is || mustNot && is) {
			broken("%s (given at %.1f s, offline %v, parent %q) is revoked: %v; the revocation: %+v, lifted: %+v",
				h.Serial, h.Until.Seconds(), record.Offline != nil, h.Parent, is, r, r.Lift)
		}
	})
}

// R3, for the races that "covered" leaves open.  Whichever node issued them or merged first, one moment
// divides the certificates that a selection or a block revokes from those that it spares.
func oneMomentDecides(e *Evidence, broken complaint) {
	log, taken := e.Finals[0].bySerial(), map[string][]Held{}
	e.eachSuspect(func(r Revocation, h Held) {
		if r.By != bySerial && e.tookEffect(r) && log[h.Serial].revokedInLog() && !log[h.Parent].revokedInLog() {
			taken[r.Identity] = append(taken[r.Identity], h)
		}
	})
	e.eachSuspect(func(r Revocation, spared Held) {
		if record, logged := log[spared.Serial]; !logged || record.revokedInLog() {
			return
		}
		for _, h := range taken[r.Identity] {
			a, b := log[spared.Serial].Offline, log[h.Serial].Offline
			if (spared.Until < h.From || a != nil && b != nil && a.Before(*b)) &&
				e.clocksRight(min(spared.From, h.From), max(spared.Until, h.Until)) {
				broken("the revocation of %s by %s takes %s, and spares the earlier %s", r.Identity, r.By, h.Serial, spared.Serial)
			}
		}
	})
}

func blocksStopIssuance(e *Evidence, broken complaint) {
	nodes := e.issuerNodes()
	e.eachSuspect(func(r Revocation, h Held) {
		if node := e.giver(nodes, h); r.blocks() && slices.Contains(r.InForce, node) &&
			h.From > r.Until && (r.Lift == nil || h.Until < r.Lift.From) {
			broken("node %d issued %s at %.1f s, and had confirmed the block of %s at %.1f s",
				node, h.Serial, h.Until.Seconds(), r.Identity, r.Until.Seconds())
		}
	})
}

// ---- For the report ----

// offlineCounts says how much of offline issuance the run has met.
func (e *Evidence) offlineCounts() map[string]int {
	if e.Window == 0 {
		return nil
	}
	counts, log := map[string]int{}, e.Finals[0].bySerial()
	add := func(what string, is bool) {
		if is {
			counts[what]++
		}
	}
	for _, h := range e.Held {
		r, logged := log[h.Serial]
		add("certificates issued offline", r.Offline != nil)
		add("of those, renewals", r.Offline != nil && h.Parent != "")
		add("of those, revoked", r.Offline != nil && r.revokedInLog())
		add("certificates in gaps", !logged)
	}
	for _, r := range e.Revocations {
		add("revocations journaled", len(r.Journaled) > 0)
		add("revocations journaled by several nodes", len(r.Journaled) > 1)
		for _, p := range r.Probes {
			add("probes of "+p.Where, !e.excused(r, p))
		}
	}
	for _, c := range e.RuleChanges {
		add("deny rules removed", c.Removed)
	}
	for _, s := range e.Steps {
		for _, f := range s.Faults {
			add(fmt.Sprint("faults: ", f.Kind), true)
		}
	}
	for _, what := range []string{"kills during a merge", "cuts during a merge", "snapshots sent"} {
		counts[what] = e.Served[what]
	}
	return counts
}
