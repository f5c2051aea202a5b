package main

import "testing"

func TestAnyFourSeedsInARowCombineNamesAndVersionsInEveryWay(t *testing.T) {
	for first := range uint64(20) {
		seen := map[[2]bool]bool{}
		for seed := first; seed < first+4; seed++ {
			seen[[2]bool{drawnByName(seed), drawnRollout(seed, 3).mixed()}] = true
		}
		if len(seen) != 4 {
			t.Errorf("the seeds from %d give only %v", first, seen)
		}
	}
}

func TestOnlyItsOwnLineGivesAPlanNames(t *testing.T) {
	for plan, want := range map[string]bool{
		"kill 0 1s\n":                 false,
		"# by-name\n":                 false,
		"by-name a\n":                 false,
		"kill 0 1s\n by-name # why\n": true,
		"by-name":                     true,
	} {
		if plannedByName([]byte(plan)) != want {
			t.Errorf("%q: want %v", plan, want)
		}
	}
}
