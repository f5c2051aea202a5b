package main

// The CRLs that clients saw, and the rule for their numbers: R2 of ADR 88.

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"slices"
	"time"
)

// sawCRLs takes the node's id from before the read.  Reads must not overlap.
func (b *books) sawCRLs(n *node, id uint64, where string, text []byte) {
	all := blocks(text)
	if len(all) == 0 || len(all) != bytes.Count(text, []byte("-----BEGIN")) {
		b.incident("%s shows CRLs that are not whole", n.name)
	}
	replaced := b.isLost(id) // its successor may have answered
	for _, der := range all {
		list, err := x509.ParseRevocationList(der)
		if err != nil {
			b.incident("a CRL of %s: %v", n.name, err)
			continue
		}
		c := CRL{Issuer: hex.EncodeToString(list.AuthorityKeyId), Number: list.Number.Int64(),
			Content: sha256.Sum256(list.RawTBSRevocationList), ThisUpdate: list.ThisUpdate}
		if b.Window > 0 && !replaced {
			note(b, &b.Showings, Showing{Outlet{id, where, c.Issuer}, c.Number, now()})
		}
		if b.isNew(c.Content) {
			for _, entry := range list.RevokedCertificateEntries {
				c.Serials = append(c.Serials, entry.SerialNumber.Text(16))
			}
			slices.Sort(c.Serials)
			note(b, &b.CRLs, c)
		}
	}
}

// expiries has the leaves that the log or a client knows.
func (e *Evidence) expiries() map[string]time.Time {
	all := map[string]time.Time{}
	for _, r := range e.Finals[0].Log {
		all[r.Serial] = r.NotAfter
	}
	for _, h := range e.Held {
		if leaf, err := x509.ParseCertificate(h.Leaf); err == nil {
			all[h.Serial] = leaf.NotAfter
		}
	}
	return all
}

func crlsOnlyAdvance(e *Evidence, broken complaint) {
	expiry, last, log := e.expiries(), map[string]CRL{}, e.Finals[0].bySerial()
	for _, c := range slices.SortedFunc(slices.Values(e.CRLs), func(a, b CRL) int { return cmp.Compare(a.Number, b.Number) }) {
		had, there := last[c.Issuer]
		if there && had.Number == c.Number && had.Content != c.Content {
			broken("CRL %d of %s has two contents", c.Number, c.Issuer)
		}
		for _, serial := range had.Serials {
			if _, kept := slices.BinarySearch(c.Serials, serial); !kept && expiry[serial].After(c.ThisUpdate.Add(crlBackdate)) &&
				!e.wentWithJournal(log, serial) {
				broken("%s is unexpired and on CRL %d of %s, but not on CRL %d", serial, had.Number, c.Issuer, c.Number)
			}
		}
		last[c.Issuer] = c
	}
	shown := map[Outlet]int64{}
	for _, s := range e.Showings {
		if s.Number < shown[s.Outlet] {
			broken("at %.1f s, %s of node %d went back from CRL %d of %s to %d",
				s.At.Seconds(), s.Where, s.Node, shown[s.Outlet], s.Issuer, s.Number)
		}
		shown[s.Outlet] = s.Number
	}
}
