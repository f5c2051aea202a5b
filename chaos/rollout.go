package main

// Which versions a run begins with, and when a random plan changes them.
// Nothing here touches a node; versions.go does that.

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

const (
	release      = "1.0.0"
	releaseLevel = 6
	// A line of a plan file that begins so names the nodes that start on the release.
	beginWord = "begin-on-1.0"
	// Versions stay mixed for this share of a random plan's time.
	mixedShare = 2.0 / 3
)

var versionFaults = []string{"upgrade", "rollback", "finalize"}

type rollout struct {
	old    []bool // by node: it begins on the old build; nil: none does
	finish bool   // a random plan goes on to upgrade every node and finalize
}

func (r rollout) mixed() bool { return r.old != nil }

// drawnRollout mixes versions for every odd seed.  One in four of those ends
// mixed, so that the judge also compares the last states of two versions.
func drawnRollout(seed uint64, nodes int) rollout {
	if seed%2 == 0 {
		return rollout{}
	}
	dice := rand.New(rand.NewPCG(seed, 1<<63))
	r := rollout{old: make([]bool, nodes), finish: dice.IntN(4) > 0}
	for _, i := range dice.Perm(nodes)[:1+dice.IntN(nodes)] {
		r.old[i] = true
	}
	return r
}

func plannedRollout(plan string, nodes int) (r rollout, err error) {
	for line := range strings.Lines(plan) {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 || words[0] != beginWord {
			continue
		}
		if len(words) == 1 || r.mixed() {
			return r, fmt.Errorf("write %s once, followed by the names of nodes", beginWord)
		}
		r.old = make([]bool, nodes)
		for _, name := range words[1:] {
			i := int(name[0]) - 'a'
			if len(name) != 1 || i < 0 || i >= nodes {
				return r, fmt.Errorf("%s: %q is not a node; name a to %c", beginWord, name, 'a'+nodes-1)
			}
			r.old[i] = true
		}
	}
	return r, nil
}

// A stage is where a run stands when its next step is drawn.
type stage struct {
	elapsed float64 // as a share of the run's length
	old     int     // nodes on the old build
	final   bool    // the level may have been raised
}

// finishing: versions need not stay mixed any longer.
func (r rollout) finishing(s stage) bool { return r.finish && s.elapsed >= mixedShare }

// allows keeps at least one node on each version until the run is finishing.
func (r rollout) allows(kind string, s stage) bool {
	if !possible(kind) {
		return false
	}
	switch kind {
	case "upgrade":
		return s.old > 1 || s.old == 1 && r.finishing(s)
	case "rollback":
		return !s.final && s.old < *size-1 && !r.finishing(s)
	case "finalize":
		return s.old > 0 || r.finishing(s)
	}
	return true
}

// due is the version fault that must come next; empty: none must.
func (r rollout) due(s stage) string {
	switch {
	case s.old == *size, s.old > 0 && r.finishing(s):
		return "upgrade"
	case r.finishing(s) && !s.final && possible("finalize"):
		return "finalize"
	}
	return ""
}

// anyOf draws a kind that is allowed now; empty: none is.
func (r rollout) anyOf(dice *rand.Rand, kinds []string, s stage) string {
	kinds = slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return !r.allows(kind, s) })
	if len(kinds) == 0 {
		return ""
	}
	return kinds[dice.IntN(len(kinds))]
}

// partner draws another fault to meet that one.
func (r rollout) partner(dice *rand.Rand, kind string, s stage) string {
	return r.anyOf(dice, slices.DeleteFunc(slices.Sorted(maps.Keys(faults)), func(k string) bool { return k == kind }), s)
}

// steps draws a random plan: the pairs in their order, and in a mixed run a
// version fault with a partner before every second one.  A rollout that is
// finishing is completed even if the time is over.  Seeds that follow each
// other begin 50 pairs apart.
func (r rollout) steps(seed uint64, look func() stage) func(func([]planned) bool) {
	return func(yield func([]planned) bool) {
		all, next := pairs(), seed*50
		dice := rand.New(rand.NewPCG(seed, 1<<62))
		for count := 0; ; count++ {
			s := look()
			kind := r.due(s)
			if kind == "" && s.elapsed >= 1 {
				return
			}
			if kind == "" && count%3 == 0 && !s.final {
				kind = r.anyOf(dice, versionFaults, s)
			}
			var step []planned
			if kind != "" {
				step = drawPair(dice, [2]string{kind, r.partner(dice, kind, s)})
			}
			for ; step == nil; next++ {
				if pair := all[next%uint64(len(all))]; r.allows(pair[0], s) && r.allows(pair[1], s) {
					step = drawPair(rand.New(rand.NewPCG(seed, next)), pair)
				}
			}
			if !yield(step) {
				return
			}
		}
	}
}
