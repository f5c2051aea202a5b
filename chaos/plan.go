package main

// Which faults come when.  A step is some at once; after it all must get well.

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

type planned struct {
	kind        string
	place       int // 0: the leader, 1: the next node, ...
	after, span time.Duration
	seed        uint64
}

// pairs has each two kinds once, always in the same order.
func pairs() (all [][2]string) {
	kinds := slices.Sorted(maps.Keys(faults))
	for i, a := range kinds {
		for _, b := range kinds[i+1:] {
			all = append(all, [2]string{a, b})
		}
	}
	rand.New(rand.NewPCG(0, 0)).Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	return all
}

func draw(dice *rand.Rand, kind string) planned {
	least, most := 500*time.Millisecond, 8*time.Second
	if kind == "hang" {
		least, most = 100*time.Millisecond, longestPause
	}
	return planned{kind: kind, seed: dice.Uint64(), place: dice.IntN(2) * dice.IntN(*size),
		span: time.Duration(float64(least) * math.Pow(float64(most/least), dice.Float64()))}
}

func drawPair(dice *rand.Rand, pair [2]string) []planned {
	first := dice.IntN(2)
	a, b := draw(dice, pair[first]), draw(dice, pair[1-first])
	b.after = time.Duration(dice.Int64N(int64(min(a.span, 2*time.Second))))
	if slices.Contains([]string{"upgrade", "rollback", "finalize", "replace", "rotate-issuer", "rotate-root"}, a.kind) {
		b.after /= 30 // these take no longer than they must
	}
	if pair == [2]string{"replace", "traitor"} {
		b.place = a.place + 1
	}
	return []planned{a, b}
}

// A line is a step: KIND PLACE SPAN [AFTER], with + between them.
func plannedSteps(file string) func(func([]planned) bool) {
	var steps [][]planned
	dice := rand.New(rand.NewPCG(*seed, 0))
	for line := range strings.Lines(string(must(os.ReadFile(file)))) {
		if line, _, _ = strings.Cut(line, "#"); strings.TrimSpace(line) == "" || strings.Fields(line)[0] == beginWord ||
			plannedByName([]byte(line)) {
			continue
		}
		var step []planned
		for part := range strings.SplitSeq(line, "+") {
			p, span, after := planned{seed: dice.Uint64()}, "", "0"
			if n, _ := fmt.Sscan(part, &p.kind, &p.place, &span, &after); n < 3 || !possible(p.kind) {
				need(fmt.Errorf("%s: %q is no fault that this world can have", file, part))
			}
			p.span, p.after = must(time.ParseDuration(span)), must(time.ParseDuration(after))
			step = append(step, p)
		}
		steps = append(steps, step)
	}
	return slices.Values(steps)
}

func (b *books) servedSince(t time.Duration) error {
	b.Lock()
	defer b.Unlock()
	for _, cluster := range b.Clusters {
		if !slices.ContainsFunc(b.Requests, func(r Request) bool { return r.Until > t && r.Cluster == cluster && !r.Failed }) {
			return fmt.Errorf("the workloads of %s get nothing", cluster)
		}
	}
	return nil
}

// target is the first node from that one on that the fault would do something to; nil: it does not count.
func (w *world) target(kind string, from int) *node {
	for i := range *size {
		n := w.nodes[(from+i)%*size]
		n.Lock()
		runs, old := n.pid != 0 && n.held == 0, n.old
		n.Unlock()
		if runs && !(kind == "upgrade" && !old) && !(kind == "rollback" && old) {
			return n
		}
	}
	return nil
}

// strike is false if it is no use to go on.
func (w *world) strike(plan []planned) bool {
	var all sync.WaitGroup
	step := Step{Faults: make([]Fault, len(plan)), From: now()}
	w.step = plan
	leader := slices.Index(w.nodes, w.leader.Load())
	w.ordinary.Add(len(plan))
	for i, p := range plan {
		all.Go(func() {
			if degradations[p.kind] != nil {
				w.ordinary.Done()
			} else {
				defer w.ordinary.Done()
			}
			time.Sleep(p.after)
			at := w.target(p.kind, leader+p.place)
			if at == nil {
				return
			}
			from := now()
			say("%s %d %v %v (%s)", p.kind, p.place, p.span.Round(time.Millisecond), p.after.Round(time.Millisecond), at.name)
			do := faults[p.kind]
			if do == nil {
				do = outages[p.kind]
			}
			if err := do(blow{w, at, p.span, rand.New(rand.NewPCG(p.seed, 0))}); err == errNotDone {
				return
			} else if err != nil {
				w.books.incident("%s of %s: %v", p.kind, at.name, err)
			}
			step.Faults[i] = Fault{p.kind, at.name, from, now()}
		})
	}
	all.Wait()
	if step.Faults = slices.DeleteFunc(step.Faults, func(f Fault) bool { return f.Kind == "" }); len(step.Faults) == 0 {
		return true
	}
	step.Healed = now()
	err := cmp.Or(w.well(*patience), within(step.Healed+*patience-now(), func() error { return w.books.servedSince(step.Healed) }))
	if err != nil {
		step.Why = err.Error()
		say("not well yet: %v", err)
		err = w.well(5 * *patience)
	}
	step.Well = now()
	if err == nil && *planFile == "" {
		if alarm := w.falseAlarm(); alarm != nil {
			w.books.incident("false alarm: %v", alarm)
		}
	}
	for _, n := range w.nodes { // before a later fault wipes it
		w.readHead(n)
	}
	note(&w.books, &w.books.Steps, step)
	time.Sleep(400 * time.Millisecond)
	if *planFile != "" {
		time.Sleep(3 * time.Second) // balancers are back at their own nodes
	}
	return err == nil
}
