package main

// The promises, as rules over the evidence.  Nothing here asks a node.

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

type complaint func(format string, a ...any)

var rules = map[string]func(*Evidence, complaint){
	"linearizable": linearizes,
	"logged":       heldIsLogged,
	"once":         noSerialTwice,
	"identity":     namesAreProven,
	"crl-number":   crlsOnlyAdvance,
	"revoked":      crlsAreExact,
	"heads":        headsAgree,
	"equal":        allEqual,
	"finalize":     finalizeNeedsAll,
	"level":        levelsAgree,
	"window":       withinWindow,
	"complete":     statementsHold,
	"audit":        auditIsTrue,
	"covered":      coveredAreRevoked,
	"stopped":      blocksStopIssuance,
	"enforced":     confirmedIsEnforced,
	"order":        oneMomentDecides,
	"denied":       rulesOutlastBlocks,
	"healing":      healsInTime,
	"incident": func(e *Evidence, broken complaint) {
		for _, text := range e.Incidents {
			broken("%s", text)
		}
	},
}

// judge gives the first violations of each rule.
func judge(e *Evidence) (verdict []string) {
	for _, name := range slices.Sorted(maps.Keys(rules)) {
		most := len(verdict) + 8
		rules[name](e, func(format string, a ...any) {
			if len(verdict) < most {
				verdict = append(verdict, name+": "+fmt.Sprintf(format, a...))
			}
		})
	}
	return verdict
}

func (f Final) bySerial() map[string]Record {
	all := map[string]Record{}
	for _, r := range f.Log {
		all[r.Serial] = r
	}
	return all
}

func heldIsLogged(e *Evidence, broken complaint) {
	for _, f := range e.Finals {
		log := f.bySerial()
		for _, h := range e.Held {
			der, rebuilt := f.Rebuilt[h.Serial]
			if r, there := log[h.Serial]; !there {
				if !e.inGap(h) {
					broken("%s, given at %.1f s, is not in the log of %s", h.Serial, h.Until.Seconds(), f.Node)
				}
			} else if r.SHA256 != fmt.Sprintf("%x", sha256.Sum256(h.Leaf)) || rebuilt && !bytes.Equal(der, h.Leaf) {
				broken("%s is another certificate at %s", h.Serial, f.Node)
			}
		}
	}
}

func noSerialTwice(e *Evidence, broken complaint) {
	given := map[string]bool{}
	for _, h := range e.Held {
		if given[h.Serial] {
			broken("%s was given twice", h.Serial)
		}
		given[h.Serial] = true
	}
	for _, f := range e.Finals {
		if len(f.bySerial()) != len(f.Log) {
			broken("a serial is twice in the log of %s", f.Node)
		}
	}
}

// rooted is nil unless a root of some bundle signed it.
func (e *Evidence) rooted(der []byte) *x509.Certificate {
	c, err := x509.ParseCertificate(der)
	for _, root := range e.Roots {
		if err == nil && c.CheckSignatureFrom(must(x509.ParseCertificate(root))) == nil {
			return c
		}
	}
	return nil
}

func namesAreProven(e *Evidence, broken complaint) {
	for _, r := range e.Finals[0].Log {
		if r.URI == identity(coveted) {
			broken("%s was logged for an impostor", r.Serial)
		}
	}
	issuers := map[string]*x509.Certificate{}
	for _, h := range e.Held {
		if issuers[string(h.Issuer)] == nil {
			issuers[string(h.Issuer)] = e.rooted(h.Issuer)
		}
		leaf, err := x509.ParseCertificate(h.Leaf)
		if by := issuers[string(h.Issuer)]; err != nil || by == nil || leaf.CheckSignatureFrom(by) != nil {
			broken("the chain of %s does not hold", h.Serial)
			continue
		}
		names := leaf.DNSNames
		for _, uri := range leaf.URIs {
			names = append(names, uri.String())
		}
		for _, ip := range leaf.IPAddresses {
			names = append(names, ip.String())
		}
		if !slices.Equal(names, []string{h.Proven}) || !bytes.Equal(leaf.RawSubjectPublicKeyInfo, h.Key) {
			broken("who proved %q got %s, for %q or another key", h.Proven, h.Serial, names)
		}
	}
}

// A lost node's issuer signs no more: its last CRL may lack what was revoked during the fault before.
// If that is an offline CRL, it may also list what only the lost journal revoked (ADR 88).
func crlsAreExact(e *Evidence, broken complaint) {
	listed := map[string]bool{}
	for _, der := range blocks(e.Finals[0].CRLs) {
		c := must(x509.ParseRevocationList(der))
		id := hex.EncodeToString(c.AuthorityKeyId)
		if is, there := e.Issuers[id]; there && c.CheckSignatureFrom(must(x509.ParseCertificate(is.Cert))) != nil {
			broken("%s did not sign its CRL", id)
		}
		for _, entry := range c.RevokedCertificateEntries {
			listed[id+entry.SerialNumber.Text(16)] = true
		}
	}
	for _, r := range e.Finals[0].Log {
		on, lost := listed[r.Issuer+r.Serial], e.Issuers[r.Issuer].Lost
		if on && !r.revokedInLog() && !lost.IsZero() && e.mayBeJournaled(r) {
			continue
		}
		if on != r.revokedInLog() && (on || lost.IsZero() || lost.Sub(r.Revoked.Time) > persistence) {
			broken("%s: on its CRL %v, revoked in the log %v", r.Serial, on, !on)
		}
	}
}

func headsAgree(e *Evidence, broken complaint) {
	states := map[int64]string{}
	for _, h := range e.Heads {
		if states[h.N] = cmp.Or(states[h.N], h.Digest); h.Digest != "" && h.Digest != states[h.N] {
			broken("%s had another state after %d entries", h.Node, h.N)
		}
		if err := tlog.CheckTree(h.Proof, e.Tree.N, e.Tree.Hash, h.N, h.Hash); err != nil {
			broken("the log does not continue the %d entries that %s showed: %v", h.N, h.Node, err)
		}
	}
}

func allEqual(e *Evidence, broken complaint) {
	first := e.Finals[0]
	for _, f := range e.Finals {
		if f.Head != first.Head || !bytes.Equal(f.CRLs, first.CRLs) {
			broken("%s and %s end with other heads or CRLs: %s, %s", first.Node, f.Node, first.Head, f.Head)
		}
		for where, text := range f.Published {
			if text != string(f.CRLs) {
				broken("%s has other CRLs in %s", f.Node, where)
			}
		}
	}
}

func healsInTime(e *Evidence, broken complaint) {
	for _, s := range e.Steps {
		if took := s.Well - s.Healed; took > *patience {
			broken("%.1f s after %s ended at %.1f s: %s", took.Seconds(), s, s.Healed.Seconds(), s.Why)
		}
	}
}
