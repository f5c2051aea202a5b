package main

// The evidence about how nodes enforce revocations, and the rules for R1 and R4 of ADR 88.

import (
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// A Probe is a look at a node that has just confirmed a journaled revocation.
type Probe struct {
	Cluster, Where string
	Missing        []string // serials, or policies that lack the rule
	At             time.Duration
}

// A RuleChange adds one deny rule to a policy, or removes it.
type RuleChange struct {
	Policy, Rule string
	Removed      bool
	Listed       []string // at a removal: the workload's serials that every member published
	At           time.Duration
}

// A node tries again this long after it could not sign or save an offline CRL.
const enforceRetry = 6 * time.Second

// denyRule is empty if the revocation gets none.
func (r Revocation) denyRule() string {
	principal := strings.TrimPrefix(r.Identity, "spiffe://")
	switch {
	case hasDenyRules() && r.By == byIdentity:
		return principal
	case hasDenyRules() && r.By == byNamespaceBlock:
		return principal[:strings.LastIndex(principal, "/")] + "/*"
	}
	return ""
}

// ---- Evidence ----

func without(all, those []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(those, s) })
}

func listedIn(crls []byte) (serials []string) {
	for _, der := range blocks(crls) {
		if list, err := x509.ParseRevocationList(der); err == nil {
			for _, entry := range list.RevokedCertificateEntries {
				serials = append(serials, entry.SerialNumber.Text(16))
			}
		}
	}
	return serials
}

func (n *node) publishedCRLs() ([]byte, error) {
	return os.ReadFile(path(n.name + ".published/ca-crl.pem"))
}

// listedEverywhere needs the lock of the books.
func (w *world) listedEverywhere(rule string) (serials []string) {
	for _, h := range w.books.Held {
		if strings.HasPrefix(h.Proven, "spiffe://"+strings.TrimSuffix(rule, "*")) {
			serials = append(serials, h.Serial)
		}
	}
	for _, n := range w.nodes {
		if text, _ := n.publishedCRLs(); !slices.Contains(w.books.LostNodes, n.id.Load()) {
			serials = without(serials, without(serials, listedIn(text)))
		}
	}
	return serials
}

func (w *world) sawPolicy(name string, had, has []string) {
	b := &w.books
	b.Lock()
	defer b.Unlock()
	for _, rule := range without(has, had) {
		b.RuleChanges = append(b.RuleChanges, RuleChange{name, rule, false, nil, now()})
	}
	for _, rule := range without(had, has) {
		b.RuleChanges = append(b.RuleChanges, RuleChange{name, rule, true, w.listedEverywhere(rule), now()})
	}
}

// lacking gives those of the policies in which the rule does not stand.
func (e *Evidence) lacking(rule string, policies ...string) []string {
	stands := map[string]bool{}
	for _, c := range e.RuleChanges {
		if c.Rule == rule {
			stands[c.Policy] = !c.Removed
		}
	}
	return slices.DeleteFunc(slices.Clone(policies), func(name string) bool { return stands[name] })
}

// ownCovered has what that node issued before the revocation, and must list.  Parents come first.
func (b *books) ownCovered(node uint64, r Revocation) (serials []string) {
	b.Lock()
	defer b.Unlock()
	nodes := b.issuerNodes()
	for _, h := range b.Held {
		if h.Proven == r.Identity && h.Until < r.From && b.giver(nodes, h) == node &&
			(r.By != bySerial || h.Serial == r.Serial || slices.Contains(serials, h.Parent)) {
			serials = append(serials, h.Serial)
		}
	}
	return serials
}

// probe expects the CRL at once, because a node signs it before it confirms.  Files and policies are
// written later, by a process that must stay alive for that.
func (w *world) probe(n *node, r *Revocation) {
	id, pid := n.id.Load(), n.process()
	if !slices.Contains(r.Journaled, id) {
		return
	}
	await := func(where string, missing func() []string) {
		p := Probe{Cluster: n.name, Where: where}
		for ; pid != 0 && n.process() == pid; time.Sleep(100 * time.Millisecond) {
			if p.At, p.Missing = now(), missing(); len(p.Missing) == 0 || p.At > r.Until+*patience/2 {
				r.Probes = append(r.Probes, p)
				return
			}
		}
	}
	if own := w.books.ownCovered(id, *r); len(own) > 0 {
		if text, err := w.fetch(n.plain("/crl.pem")); err == nil {
			r.Probes = append(r.Probes, Probe{n.name, "/crl.pem", without(own, listedIn(text)), now()})
		}
		await("publish.dir", func() []string {
			text, _ := n.publishedCRLs()
			return without(own, listedIn(text))
		})
	}
	if r.denyRule() != "" {
		await("the deny policies", func() []string {
			w.books.Lock()
			defer w.books.Unlock()
			return w.books.lacking(r.denyRule(), n.name, sharedPolicy)
		})
	}
	if w.books.isLost(id) { // its successor may have answered
		r.Probes = slices.DeleteFunc(r.Probes, func(p Probe) bool { return p.Cluster == n.name })
	}
}

// awaitRules is nil once every standing block has its rules.
func (b *books) awaitRules() (due error) {
	b.Lock()
	defer b.Unlock()
	blocksHaveRules(&b.Evidence, func(format string, a ...any) { due = fmt.Errorf(format, a...) })
	return due
}

// ---- Rules ----

// With these, a node may be unable to sign or to write.  No fault of the network is among them.
var disabling = []string{"disk-full", "disk-read-only", "disk-slow", "disk-failing", "disk-torn", "journal-torn",
	"journal-full", "memory", "descriptors", "hang", "hang-signer", "kill-signer",
	"clock-step"} // the signer limits a CRL's number and dates by its own clock

func (e *Evidence) excused(r Revocation, p Probe) bool {
	return e.anyFault(r.From-enforceRetry, p.At, func(f Fault) bool {
		return f.Node == p.Cluster && slices.Contains(disabling, f.Kind)
	}) || r.By == byNamespace && !e.clocksRight(r.From, r.Until)
}

// R1.
func confirmedIsEnforced(e *Evidence, broken complaint) {
	for _, r := range e.Revocations {
		for _, p := range r.Probes {
			if len(p.Missing) > 0 && !e.excused(r, p) {
				broken("%s had journaled the revocation of %s by %s at %.1f s; missing in %s at %.1f s: %v",
					p.Cluster, r.Identity, r.By, r.Until.Seconds(), p.Where, p.At.Seconds(), p.Missing)
			}
		}
	}
}

func blocksHaveRules(e *Evidence, broken complaint) {
	for _, r := range e.Revocations {
		if r.denyRule() == "" || r.Lift != nil || !e.tookEffect(r) {
			continue
		}
		for _, name := range e.lacking(r.denyRule(), append([]string{sharedPolicy}, e.Clusters...)...) {
			broken("policy %s ends without %s, which was blocked at %.1f s", name, r.denyRule(), r.Until.Seconds())
		}
	}
}

// R4.  A suspect has one revocation, so that covers whatever the log has revoked of it in the end.
func rulesOutlastBlocks(e *Evidence, broken complaint) {
	blocksHaveRules(e, broken)
	log := e.Finals[0].bySerial()
	for _, c := range e.RuleChanges {
		if !c.Removed {
			continue
		}
		i := slices.IndexFunc(e.Revocations, func(r Revocation) bool { return r.denyRule() == c.Rule })
		if i < 0 || e.Revocations[i].Lift == nil || c.At < e.Revocations[i].Lift.From {
			broken("policy %s lost %s at %.1f s, while its block stood", c.Policy, c.Rule, c.At.Seconds())
			continue
		}
		if e.Revocations[i].Lift.Offline { // its node waits only for the certificates that it knows (ADR 105)
			continue
		}
		for _, h := range e.Held {
			if h.Proven == e.Revocations[i].Identity && log[h.Serial].revokedInLog() && !slices.Contains(c.Listed, h.Serial) {
				broken("policy %s lost %s at %.1f s, before every node published %s", c.Policy, c.Rule, c.At.Seconds(), h.Serial)
			}
		}
	}
}
