// Chaos runs real nodes under faults while clients of every kind keep books, and
// then judges the books.  run.sh starts it; README.md says what it does.
//
// Exit status: 0 all held; 1 a promise was broken; 3 it could not be tried.
package main

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"os"
	"time"
)

var (
	build    = flag.String("build", "", "the build folder")
	folder   = flag.String("folder", "", "an empty one, for the nodes")
	clusters = flag.Int("kube", 0, "so many clusters have an API server, which run.sh started")
	oldBuild = flag.String("old", "", "all nodes begin with this build folder's daemon, or with 1.0.0, and are upgraded")
	size     = flag.Int("nodes", 3, "3, 5 or 7; with a window, also 2")
	allowed  = flag.Duration("window", 0, "the offline window; with one, each random step has an outage")
	restores = flag.Bool("restores", false, "with a window: the nodes keep key copies, and each random step loses a volume")
	seed     = flag.Uint64("seed", rand.Uint64N(1e6), "of the faults")
	length   = flag.Duration("for", time.Minute, "of faults")
	planFile = flag.String("plan", "", "these faults, and none from the seed")
	patience = flag.Duration("patience", 10*time.Second, "after a fault, until all must be well")
	slower   = flag.Uint("slower", 1, "clients pause so many times as long, which lets more runs share a machine")
	lossy    = flag.Bool("drop", false, "the last node drops a record, or with a window its journal, which must be found")
	planting = flag.Bool("plant", false, "afterwards, show that each rule finds a planted error")
	page     = flag.String("report", "", "the page that is written")
	ledger   = flag.String("runs", "", "a line is added to this file")
	commit   = flag.String("commit", "", "for that line")
	judging  = flag.Bool("verdict", false, "only judge the verdict, under each fault of the environment, or with -kube of Kubernetes")
	summing  = flag.Bool("sum", false, "only say what the runs of that file add up to")
)

var began = time.Now()

// now is the one clock of all books.
func now() time.Duration { return time.Since(began) }

func say(format string, a ...any) {
	fmt.Printf("%s %7.1f  %s\n", time.Now().UTC().Format("15:04:05.000"), now().Seconds(), fmt.Sprintf(format, a...))
}

func need(err error) {
	if err != nil {
		say("this cannot be tried: %v", err)
		os.Exit(3)
	}
}

func must[T any](v T, err error) T {
	need(err)
	return v
}

func pick[T any](all []T) T { return all[rand.IntN(len(all))] }

// within tries until it works, or the time is over.
func within(limit time.Duration, try func() error) error {
	for end := now() + limit; ; time.Sleep(100 * time.Millisecond) {
		if err := try(); err == nil || now() > end {
			return err
		}
	}
}

func main() {
	flag.TextVar(&base, "net", netip.IPv4Unspecified(), "the /16 that all addresses are in; one of loopback: no namespaces")
	flag.Parse()
	if *summing {
		sumRuns()
		return
	}
	if *size < 3 && *allowed == 0 {
		need(fmt.Errorf("%d nodes need an offline window: add WINDOW=72h", *size))
	}
	if *restores && *allowed == 0 {
		need(errors.New("restores need an offline window: add WINDOW=72h"))
	}
	if hsmURI != "" {
		maps.Copy(faults, hsmFaults)
	}
	begin, byName = chooseRollout(), chooseNames()
	if byName && !begin.mixed() {
		maps.Copy(faults, degradations)
	}
	if hasDenyRules() && *planFile != "" && !onLoopback() {
		faults[streamsLost] = blow.loseStreams
	}
	var steps func(func([]planned) bool)
	if *planFile != "" {
		steps = plannedSteps(*planFile)
	}
	say("seed %d, %d nodes, by name: %v, in %s", *seed, *size, byName, *folder)
	w := newWorld()
	if *judging {
		os.Exit(w.judgeVerdicts())
	}
	stop := w.startClients()
	if *lossy && *allowed > 0 {
		need(blow{world: w, at: w.nodes[*size-1]}.dropJournal())
	} else if *lossy {
		need(w.dropRecord())
	}
	if steps == nil && *allowed > 0 {
		steps = outageSteps(*seed, w.stages())
	} else if steps == nil {
		steps = begin.steps(*seed, w.stages())
	}
	for step := range steps {
		if !w.strike(step) {
			break
		}
	}
	stop()
	w.gather()
	w.books.Lock() // for good: nothing more is written
	verdict := judge(&w.books.Evidence)
	report(&w.books.Evidence, verdict)
	if len(verdict) > 0 || *planting && !plant(&w.books.Evidence) {
		os.Exit(1)
	}
}
