package main

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"html/template"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"
)

//go:embed report.html
var pageText string

func (s Step) String() string {
	var parts []string
	for _, f := range s.Faults {
		parts = append(parts, f.Kind+" at "+f.Node)
	}
	return strings.Join(parts, " and ")
}

// A window is a time in which a cluster's workloads asked and got nothing.
type window struct {
	Cluster     string
	From, Until time.Duration
	Why, Cause  string
	GaveUp      int
}

func (w window) Length() time.Duration { return w.Until - w.From }

func (e *Evidence) windows(cluster string) (all []window) {
	var open window
	var served time.Duration
	for _, r := range e.Requests {
		if r.Cluster != cluster {
			continue
		}
		open.From, open.Until, open.Why = cmp.Or(open.From, max(r.From, served)), r.Until, cmp.Or(open.Why, r.Why)
		if r.Failed {
			open.GaveUp++
		} else {
			all, open, served = append(all, open), window{}, r.Until
		}
	}
	return append(all, open)
}

// A lane is one cluster on the time line.
type lane struct {
	Name          string
	Faults, Leads []Fault
	Windows       []window
	Rate, Latency string // points of a line
}

const pixelsPerSecond = 12

func (e *Evidence) lane(name string) lane {
	l := lane{Name: name}
	for _, s := range e.Steps {
		for _, f := range s.Faults {
			if f.Node == name || f.Kind == "kill-all" || f.Kind == "far" {
				l.Faults = append(l.Faults, f)
			}
		}
	}
	terms := append(slices.Clone(e.Terms), Term{From: e.Requests[len(e.Requests)-1].Until})
	for i, t := range e.Terms {
		if t.Leader == name {
			l.Leads = append(l.Leads, Fault{From: t.From, Until: terms[i+1].From})
		}
	}
	for _, w := range e.windows(name) {
		if w.Length() < 500*time.Millisecond {
			continue
		}
		var causes []string
		for _, s := range e.Steps {
			if s.From < w.Until && w.From < s.Well {
				causes = append(causes, s.String())
			}
		}
		w.Cluster, w.Cause = name, cmp.Or(strings.Join(causes, "; "), "no fault")
		l.Windows = append(l.Windows, w)
	}
	count, slowest := map[int]float64{}, map[int]float64{}
	for _, r := range e.Requests {
		if second := int(r.Until.Seconds()); r.Cluster == name && !r.Failed {
			count[second]++
			slowest[second] = max(slowest[second], 1000*(r.Until-r.From).Seconds())
		}
	}
	for second := range int(terms[len(e.Terms)].From.Seconds()) {
		point := func(v float64) string {
			return fmt.Sprintf("%d,%.0f ", second*pixelsPerSecond, 110-18*math.Log10(max(1, v)))
		}
		if l.Rate += point(count[second]); count[second] > 0 {
			l.Latency += point(slowest[second])
		}
	}
	return l
}

// tellSteps prints, for each step of the plan, how long clients waited.
func (e *Evidence) tellSteps() {
	fmt.Println("| fault | its cluster waits | others wait | gave up | well after | the first error |")
	for _, s := range e.Steps {
		worst, gaveUp := map[bool]window{}, 0
		for _, cluster := range e.Clusters {
			for _, w := range e.windows(cluster) {
				if own := cluster == s.Faults[0].Node; s.From < w.Until && w.From < s.Well+time.Second {
					if gaveUp += w.GaveUp; w.Length() > worst[own].Length() {
						worst[own] = w
					}
				}
			}
		}
		fmt.Printf("| %s | %.1f | %.1f | %d | %.1f | %s |\n", s, worst[true].Length().Seconds(), worst[false].Length().Seconds(),
			gaveUp, (s.Well - s.Healed).Seconds(), cmp.Or(worst[true].Why, worst[false].Why))
	}
}

// A run is a line of runs.jsonl.
type run struct {
	Commit       string         `json:"commit"`
	Began        string         `json:"began"`
	Seed         uint64         `json:"seed"`
	Nodes        int            `json:"nodes"`
	Kube         int            `json:"kube"`
	ByName       bool           `json:"by_name"`
	Hours        float64        `json:"hours"`
	Faults       int            `json:"faults"`
	Certificates int            `json:"certificates"`
	Violations   []string       `json:"violations"`
	Pairs        []string       `json:"pairs"` // that were on at the same time
	Versions     Versions       `json:"versions"`
	Window       string         `json:"window"`
	Offline      map[string]int `json:"offline,omitempty"`
}

func (e *Evidence) run(verdict []string) run {
	r := run{Commit: *commit, Began: began.UTC().Format(time.RFC3339), Seed: *seed, Nodes: *size, Kube: *clusters, ByName: byName,
		Certificates: len(e.Held), Violations: verdict, Versions: e.versions(), Window: e.Window.String(), Offline: e.offlineCounts()}
	for _, s := range e.Steps {
		r.Faults += len(s.Faults)
		r.Hours = math.Floor(1000*(s.Healed-e.Steps[0].From).Hours()) / 1000
		if a, b := s.Faults[0], s.Faults[len(s.Faults)-1]; a != b && max(a.From, b.From) < min(a.Until, b.Until) {
			r.Pairs = append(r.Pairs, min(a.Kind, b.Kind)+"+"+max(a.Kind, b.Kind))
		}
	}
	return r
}

func (e *Evidence) writePage(r run) {
	var lanes []lane
	var windows []window
	var ticks []time.Duration
	for _, name := range e.Clusters {
		lanes = append(lanes, e.lane(name))
		windows = append(windows, lanes[len(lanes)-1].Windows...)
	}
	slices.SortFunc(windows, func(a, b window) int { return cmp.Compare(b.Length(), a.Length()) })
	for t := time.Duration(0); t < now(); t += 10 * time.Second {
		ticks = append(ticks, t)
	}
	x := func(t time.Duration) int { return int(t.Seconds() * pixelsPerSecond) }
	var out bytes.Buffer
	need(template.Must(template.New("").Funcs(template.FuncMap{"x": x,
		"width": func(from, until time.Duration) int { return max(2, x(until-from)) },
		"row":   func(i int) int { return 8 + i%2*14 },
	}).Parse(pageText)).Execute(&out, map[string]any{"Run": r, "Lanes": lanes, "Windows": windows, "Ticks": ticks, "End": now(), "Served": e.Served, "Sightings": e.Sightings}))
	need(os.WriteFile(*page, out.Bytes(), 0o644))
}

func report(e *Evidence, verdict []string) {
	r := e.run(verdict)
	e.writePage(r)
	if *planFile != "" {
		e.tellSteps()
	}
	if *ledger != "" {
		need(json.NewEncoder(must(os.OpenFile(*ledger, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644))).Encode(r))
	}
	for _, what := range slices.Sorted(maps.Keys(e.Served)) {
		fmt.Printf("%8d %s\n", e.Served[what], what)
	}
	for _, what := range slices.Sorted(maps.Keys(r.Offline)) {
		if e.Served[what] == 0 && !strings.HasPrefix(what, "faults") {
			fmt.Printf("%8d %s\n", r.Offline[what], what)
		}
	}
	fmt.Println("versions:", r.Versions)
	for _, v := range verdict {
		fmt.Println("VIOLATION", v)
	}
	if len(verdict) > 0 {
		need(os.WriteFile(path("evidence.json"), must(json.Marshal(e)), 0o600))
	}
	say("seed %d: %d faults, %d leaders, %d certificates, %d violations; %s", r.Seed, r.Faults, len(e.Terms), r.Certificates, len(verdict), *page)
}

func sumRuns() {
	var sum run
	for line := range bytes.Lines(must(os.ReadFile(*ledger))) {
		var r run
		need(json.Unmarshal(line, &r))
		sum.Hours, sum.Faults, sum.Certificates = sum.Hours+r.Hours, sum.Faults+r.Faults, sum.Certificates+r.Certificates
		sum.Pairs, sum.Violations = append(sum.Pairs, r.Pairs...), append(sum.Violations, r.Violations...)
	}
	left := slices.DeleteFunc(pairs(), func(p [2]string) bool { return slices.Contains(sum.Pairs, p[0]+"+"+p[1]) })
	fmt.Printf("# %.1f hours, %d faults, %d certificates, %d violations; %d of %d pairs are left, as a plan:\n",
		sum.Hours, sum.Faults, sum.Certificates, len(sum.Violations), len(left), len(pairs()))
	for _, p := range left {
		fmt.Printf("%s 0 3s + %s 1 3s\n", p[0], p[1])
	}
}
