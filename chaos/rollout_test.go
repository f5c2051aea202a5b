package main

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

// play runs a seed's plan on a model in which each of 100 steps takes the same time.
func play(seed uint64, nodes int, each func(kind string, before stage)) (plan [][]planned, mixedSteps int, end stage) {
	*size, begin = nodes, drawnRollout(seed, nodes)
	s := stage{old: len(slices.DeleteFunc(slices.Clone(begin.old), func(old bool) bool { return !old }))}
	for step := range begin.steps(seed, func() stage { return s }) {
		for _, p := range step {
			each(p.kind, s)
			switch p.kind {
			case "upgrade":
				s.old--
			case "rollback":
				s.old++
			case "finalize":
				s.final = s.old == 0
			}
		}
		if 0 < s.old && s.old < nodes {
			mixedSteps++
		}
		plan = append(plan, step)
		s.elapsed = float64(len(plan)) / 100
	}
	return plan, mixedSteps, s
}

func TestAThirdOfAnyRunOfSeedsIsMixedForMostOfItsSteps(t *testing.T) {
	for _, nodes := range []int{3, 5, 7} {
		for first := uint64(0); first < 1e6; first += 19_997 {
			mixed := 0
			for seed := first; seed < first+6; seed++ {
				if plan, steps, _ := play(seed, nodes, func(string, stage) {}); steps*10 >= len(plan)*6 {
					mixed++
				}
			}
			if mixed < 2 {
				t.Errorf("%d nodes: %d of the 6 seeds from %d are mixed", nodes, mixed, first)
			}
		}
	}
}

func TestMixedPlansDrawEachVersionFaultAndNeverRollBackAfterFinalize(t *testing.T) {
	for _, nodes := range []int{3, 5, 7} {
		starts, ends := map[bool]int{}, map[bool]int{}
		for seed := range uint64(300) {
			drawn := map[string]bool{}
			_, _, end := play(seed, nodes, func(kind string, s stage) {
				if kind == "rollback" && (s.final || s.old == nodes) || kind == "upgrade" && s.old == 0 {
					t.Errorf("seed %d, %d nodes: %s at %+v", seed, nodes, kind, s)
				}
				if slices.Contains(versionFaults, kind) && (kind != "finalize" || s.old > 0) {
					drawn[kind] = true
				}
			})
			if want := map[bool]int{true: len(versionFaults)}[begin.mixed()]; len(drawn) != want {
				t.Errorf("seed %d, %d nodes: mixed is %v, and it draws %v", seed, nodes, begin.mixed(), drawn)
			}
			if end.final != begin.finish {
				t.Errorf("seed %d, %d nodes: finish is %v, and it ends at %+v", seed, nodes, begin.finish, end)
			}
			if begin.mixed() {
				starts[slices.Contains(begin.old, false)]++
				ends[end.final]++
			}
		}
		if len(starts) != 2 || len(ends) != 2 {
			t.Errorf("%d nodes: some begin on this build: %v; finalized: %v; want both cases of each", nodes, starts, ends)
		}
	}
}

func TestASeedRepeatsItsPlan(t *testing.T) {
	a, _, _ := play(7, 5, func(string, stage) {})
	b, _, _ := play(7, 5, func(string, stage) {})
	if !reflect.DeepEqual(a, b) {
		t.Error("seed 7 gave two plans")
	}
}

func TestAPlanFileNamesItsOldNodes(t *testing.T) {
	r, err := plannedRollout("# begin-on-1.0 b\nbegin-on-1.0 a c # b\nkill 0 1s\n", 3)
	if err != nil || !slices.Equal(r.old, []bool{true, false, true}) {
		t.Errorf("got %v, %v", r.old, err)
	}
	for plan, why := range map[string]string{
		"begin-on-1.0 d":                 `"d" is not a node; name a to c`,
		"begin-on-1.0 ab":                `"ab" is not a node`,
		"begin-on-1.0 1":                 `"1" is not a node`,
		"begin-on-1.0":                   "followed by the names",
		"begin-on-1.0 a\nbegin-on-1.0 b": "once",
	} {
		if _, err := plannedRollout(plan, 3); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%q: got %v, want %q", plan, err, why)
		}
	}
}
