package main

// Errors to plant in the evidence of a run with an offline window.

import (
	"fmt"
	"slices"
	"time"
)

// late finds a certificate that was issued offline and logged, and fails if the run had none like that.
func (e *Evidence) late(wanted func(Held, Record) bool) (*Held, *Record) {
	log := e.Finals[0].bySerial()
	for i, h := range e.Held {
		if r := log[h.Serial]; r.Offline != nil && wanted(h, r) {
			return &e.Held[i], &e.Finals[0].Log[slices.IndexFunc(e.Finals[0].Log, func(r Record) bool { return r.Serial == h.Serial })]
		}
	}
	need(fmt.Errorf("the run has no offline certificate in which to plant the next error"))
	return nil, nil
}

func (e *Evidence) anyLate() (*Held, *Record) { return e.late(func(Held, Record) bool { return true }) }

func (e *Evidence) unlog(serial string) {
	e.Finals[0].Log = slices.DeleteFunc(e.Finals[0].Log, func(r Record) bool { return r.Serial == serial })
}

// accuse makes a suspect of a good offline certificate's holder, with a revocation that the caller completes.
func (e *Evidence) accuse(by string) (*Held, *Record, *Revocation) {
	h, r := e.late(func(h Held, r Record) bool {
		return r.Revoked == nil && h.Parent == "" && e.clocksRight(h.From-2*time.Second, h.Until+2*time.Second)
	})
	h.Proven = identity(suspectPrefix + "planted")
	e.Revocations = append(e.Revocations, Revocation{Identity: h.Proven, By: by, Logged: true,
		From: h.From - 2*time.Second, Until: h.From - time.Second})
	return h, r, &e.Revocations[len(e.Revocations)-1]
}

func (r *Record) revoke() { r.Revoked = &Revoked{} }

// spoilProbe fails if the run had no probe of that place.
func spoilProbe(where string) func(*Evidence) {
	return func(e *Evidence) {
		for _, r := range e.Revocations {
			for i, p := range r.Probes {
				if p.Where == where {
					r.Probes[i].Missing = []string{"planted"}
				}
			}
		}
	}
}

var offlineErrors = []plantedError{
	{"logged", "the merge drops a record", func(e *Evidence) {
		h, _ := e.late(func(h Held, _ Record) bool { return !e.inGap(h) })
		e.unlog(h.Serial)
	}},
	{"logged", "a record from before its node's gap is missing", func(e *Evidence) {
		h, _ := e.late(func(h Held, _ Record) bool { return !e.inGap(h) && e.clocksRight(h.From, h.Until+time.Second) })
		e.Audit.Gaps = append(e.Audit.Gaps, Gap{e.giver(e.issuerNodes(), *h), e.wall(h.Until + time.Second), e.wall(now())})
		e.unlog(h.Serial)
	}},
	{"audit", "a member has a gap", func(e *Evidence) {
		e.Audit.Gaps = append(e.Audit.Gaps, Gap{1 << 32, e.Began, e.Began.Add(e.Window)})
	}},
	{"audit", "late records are not counted", func(e *Evidence) { e.Audit.Late = 0 }},
	{"once", "the merge logs a record twice", func(e *Evidence) {
		_, r := e.anyLate()
		e.Finals[0].Log = append(e.Finals[0].Log, *r)
	}},
	{"window", "a node issues after its window", func(e *Evidence) {
		h, r := e.anyLate()
		*r.Offline, h.Serial = e.wall(now()+e.Window+time.Minute), ""
	}},
	{"window", "a certificate outlives its CRL", func(e *Evidence) {
		_, r := e.anyLate()
		r.NotAfter = r.NotAfter.AddDate(0, 0, 7)
	}},
	{"window", "a record is backdated", func(e *Evidence) {
		h, _ := e.anyLate()
		h.From, h.Until, e.Steps = h.Until+5*time.Second, h.Until+6*time.Second, nil
	}},
	{"complete", "a node states completeness before its merge", func(e *Evidence) {
		_, r := e.anyLate()
		e.Statements = append(e.Statements, Statement{Node: e.issuerNodes()[r.Issuer], Issuer: r.Issuer, Index: r.Index - 1, At: r.Offline.Add(time.Second)})
	}},
	{"covered", "a block misses a late certificate", func(e *Evidence) { e.accuse(byIdentity) }},
	{"covered", "a journaled block is lost", func(e *Evidence) {
		_, _, v := e.accuse(byPod)
		v.Logged, v.Journaled = false, []uint64{1 << 32}
	}},
	{"covered", "a lifted block misses what was issued before the lift", func(e *Evidence) {
		h, _, v := e.accuse(byIdentity)
		v.Lift = &Lift{From: h.Until + time.Second, Until: h.Until + 2*time.Second, Accepted: true}
	}},
	{"covered", "a lifted block takes what was issued after the lift", func(e *Evidence) {
		_, r, v := e.accuse(byIdentity)
		v.Lift = &Lift{From: v.Until, Until: v.Until, Accepted: true}
		r.revoke()
	}},
	{"covered", "a selection misses an earlier certificate", func(e *Evidence) {
		h, _, v := e.accuse(byNamespace)
		v.From, v.Until = h.Until+time.Second, h.Until+2*time.Second
	}},
	{"covered", "a selection takes a later certificate", func(e *Evidence) {
		_, r, _ := e.accuse(byNamespace)
		r.revoke()
	}},
	{"covered", "a renewal outlives its revoked parent", func(e *Evidence) {
		h, _, _ := e.accuse(bySerial)
		h.Parent = e.Finals[0].Log[slices.IndexFunc(e.Finals[0].Log, func(r Record) bool { return r.revokedInLog() })].Serial
	}},
	{"revoked", "a late revocation is on no CRL", func(e *Evidence) {
		_, r, _ := e.accuse(byIdentity)
		r.revoke()
	}},
	{"covered", "a revocation stays in a journal", func(e *Evidence) {
		_, r, _ := e.accuse(byIdentity)
		r.Revoked = &Revoked{Logged: new(bool)}
	}},
	{"revoked", "a lost node's CRL lists what nobody revoked", func(e *Evidence) {
		e.History, e.Revocations = nil, nil
		for i, r := range e.Finals[0].Log {
			e.Finals[0].Log[i].Revoked = nil
			if is, there := e.Issuers[r.Issuer]; there {
				e.Issuers[r.Issuer] = Issuer{is.Cert, e.Began}
			}
		}
	}},
	{"crl-number", "a later CRL drops an unexpired serial", func(e *Evidence) {
		log := e.Finals[0].bySerial()
		c := e.CRLs[slices.IndexFunc(e.CRLs, func(c CRL) bool {
			return slices.ContainsFunc(c.Serials, func(s string) bool { return log[s].Index != 0 })
		})]
		c.Number, c.Serials = 1<<40, nil
		e.CRLs = append(e.CRLs, c)
	}},
	{"crl-number", "a node goes back to an earlier CRL", func(e *Evidence) {
		s := e.Showings[len(e.Showings)-1]
		s.Number--
		e.Showings = append(e.Showings, s)
	}},
	{"enforced", "an offline node serves no CRL with its revocation", spoilProbe("/crl.pem")},
	{"enforced", "an offline node does not publish its CRL", spoilProbe("publish.dir")},
	{"enforced", "an offline node writes no deny rule", spoilProbe("the deny policies")},
	{"covered", "a namespace's block misses what was merged before it", func(e *Evidence) { e.accuse(byNamespaceBlock) }},
	{"order", "a selection ends earlier for one node than for another", func(e *Evidence) {
		first, _, v := e.accuse(byNamespace)
		second, r := e.late(func(h Held, _ Record) bool { return h.Parent == "" && h.From > first.Until })
		second.Proven, v.Until = first.Proven, second.Until
		r.revoke()
	}},
	{"denied", "a block gets no rule", func(e *Evidence) { e.accuse(byIdentity) }},
	{"denied", "a rule goes before the lift", func(e *Evidence) {
		_, _, v := e.accuse(byNamespaceBlock)
		v.Lift = &Lift{From: now(), Until: now(), Accepted: true}
		e.RuleChanges = append(e.RuleChanges, RuleChange{sharedPolicy, v.denyRule(), true, nil, v.Until})
	}},
	{"denied", "a rule goes before the CRLs cover its block", func(e *Evidence) {
		h, r, v := e.accuse(byIdentity)
		v.Lift = &Lift{From: h.Until, Until: h.Until, Accepted: true}
		r.revoke()
		e.RuleChanges = append(e.RuleChanges, RuleChange{sharedPolicy, v.denyRule(), true, nil, now()})
	}},
	{"stopped", "a node issues after it confirmed a block", func(e *Evidence) {
		h, _, v := e.accuse(byIdentity)
		v.InForce = []uint64{e.giver(e.issuerNodes(), *h)}
	}},
}
