package main

// The evidence about versions and feature levels, its rules and its summary.

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// An Install puts a build on a node.  An upgrade is noted before the old
// process ends and a rollback after the new one has ended, so a node that is
// noted as on the release cannot be running anything else.
type Install struct {
	Node    string
	Release bool
	At      time.Duration
}

// A Finalize is one `quorate upgrade finalize`.  If it was neither accepted nor
// refused, its outcome is unknown.
type Finalize struct {
	Accepted, Refused bool
	From, Until       time.Duration
}

// A Sighting is a change in what a node's status says.
type Sighting struct {
	Node, Version string
	Level         int
	At            time.Duration
}

// onRelease: the node had the release for all of that time.
func (e *Evidence) onRelease(node string, from, until time.Duration) (on bool) {
	for _, i := range e.Installs {
		if i.Node == node && i.At <= until {
			on = i.Release && i.At <= from
		}
	}
	return on
}

func (e *Evidence) blockers(f Finalize) []string {
	return slices.DeleteFunc(slices.Clone(e.Clusters), func(node string) bool { return !e.onRelease(node, f.From, f.Until) })
}

func (e *Evidence) mayHaveRaised(f Finalize) bool { return !f.Refused && len(e.blockers(f)) == 0 }

func (e *Evidence) lastSighting(node string, at time.Duration) (last Sighting) {
	for _, s := range e.Sightings {
		if s.Node == node && s.At <= at {
			last = s
		}
	}
	return last
}

// ---- Rules ----

func finalizeNeedsAll(e *Evidence, broken complaint) {
	for _, f := range e.Finalizes {
		if old := e.blockers(f); f.Accepted && len(old) > 0 {
			broken("it was accepted at %.1f s while %s ran %s", f.Until.Seconds(), strings.Join(old, ", "), release)
		}
	}
	explained := func(node string, level int, at time.Duration) {
		if e.Mixed && level > releaseLevel &&
			!slices.ContainsFunc(e.Finalizes, func(f Finalize) bool { return f.From < at && e.mayHaveRaised(f) }) {
			broken("%s is at level %d, and no command before can have raised it", node, level)
		}
	}
	for _, s := range e.Sightings {
		explained(s.Node, s.Level, s.At)
	}
	for _, f := range e.Finals {
		explained(f.Node, f.Level, theEnd)
	}
}

func levelsAgree(e *Evidence, broken complaint) {
	first := e.Finals[0]
	raised := !e.Mixed || slices.ContainsFunc(e.Finalizes, func(f Finalize) bool { return f.Accepted }) ||
		slices.ContainsFunc(e.Sightings, func(s Sighting) bool { return s.Level > releaseLevel })
	for _, f := range e.Finals {
		if f.Level != first.Level {
			broken("%s ends at level %d and %s at level %d", first.Node, first.Level, f.Node, f.Level)
		}
		if raised && f.Level <= releaseLevel {
			broken("%s ends at level %d, although a higher one was in force", f.Node, f.Level)
		}
		if e.onRelease(f.Node, theEnd, theEnd) && f.Version != release {
			broken("%s should run %s, and reports %q", f.Node, release, f.Version)
		}
	}
}

// ---- For the report ----

// Versions is what ran, by the nodes' own statuses.
type Versions struct {
	Ran        []string `json:"ran"`
	MixedShare float64  `json:"mixed_share"` // of the time from the first fault to the last
	Refused    int      `json:"finalize_refused"`
	Accepted   int      `json:"finalize_accepted"`
	Level      int      `json:"level"` // in the end
}

func (v Versions) String() string {
	return fmt.Sprintf("%s, mixed for %.0f%% of the time; finalize: %d refused, %d accepted; level %d in the end",
		strings.Join(v.Ran, " and "), 100*v.MixedShare, v.Refused, v.Accepted, v.Level)
}

func (e *Evidence) mixedAt(at time.Duration) bool {
	seen := map[string]bool{}
	for _, node := range e.Clusters {
		seen[e.lastSighting(node, at).Version] = true
	}
	return len(seen) > 1
}

func (e *Evidence) versions() Versions {
	v := Versions{Level: e.Finals[0].Level}
	for _, s := range e.Sightings {
		v.Ran = append(v.Ran, s.Version)
	}
	slices.Sort(v.Ran)
	v.Ran = slices.Compact(v.Ran)
	for _, f := range e.Finalizes {
		if f.Accepted {
			v.Accepted++
		} else if f.Refused {
			v.Refused++
		}
	}
	if len(e.Steps) > 0 {
		from, until, mixed := e.Steps[0].From, e.Steps[len(e.Steps)-1].Well, 0
		for i := range time.Duration(100) {
			if e.mixedAt(from + (until-from)*i/100) {
				mixed++
			}
		}
		v.MixedShare = float64(mixed) / 100
	}
	return v
}
