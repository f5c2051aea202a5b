package main

import (
	"testing"
	"time"
)

// Node 3 is the heir of node 1, and issues offline before it has signed a CRL.
func TestAnHeirsWindowCountsFromTheLostNodesStatement(t *testing.T) {
	stated := time.Unix(1800000000, 0)
	for _, c := range []struct {
		what   string
		lost   uint64
		after  time.Duration
		breaks bool
	}{
		{"within that window", 1, time.Minute, false},
		{"after that window", 1, 2 * time.Hour, true},
		{"on the statement of an unrelated node", 2, time.Minute, true},
	} {
		issued, broke := stated.Add(c.after), false
		e := Evidence{
			Window:   time.Hour,
			Restores: []Restore{{Lost: c.lost, Heir: 3, Index: 20}},
			Statements: []Statement{
				{Node: 1, Issuer: "a", Index: 10, At: stated, NextUpdate: stated.AddDate(0, 0, 7)},
				{Node: 3, Issuer: "a", Index: 40, At: issued.Add(time.Second)},
			},
			Finals: []Final{{Log: []Record{{Index: 30, Issuer: "a", Offline: &issued}}}},
		}
		withinWindow(&e, func(string, ...any) { broke = true })
		if broke != c.breaks {
			t.Errorf("issued %s: the rule is broken: %v, want %v", c.what, broke, c.breaks)
		}
	}
}
