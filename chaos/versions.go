package main

// Upgrades, rollbacks and finalization, as an operator does them.

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// A node's confirmation of the next level counts for NODE_SILENT_MS after its
// last status, even if it has been rolled back meanwhile.
const confirmationLasts = 3*time.Second + time.Second

// errNotDone is what a fault returns that found nothing to do.  It does not count.
var errNotDone = errors.New("nothing to do")

// begin is this run's rollout.  It is set before anything else starts.
var begin rollout

type versions struct {
	oldFolder string
	final     atomic.Bool // the level may have been raised, so 1.0 may not run again

	// Keeps a finalize command apart from rollbacks, and from the replacement of
	// an old node, which is not a member for a while.  Taken before rootKey.
	versionLock sync.Mutex
	rolledBack  time.Duration // when the last rollback ended a process
}

func chooseRollout() rollout {
	switch {
	case *lossy, *allowed > 0, hsmURI != "": // the planted daemon, the window and a shared HSM need this build
		return rollout{}
	case *oldBuild != "":
		return rollout{old: slices.Repeat([]bool{true}, *size), finish: true}
	case *planFile != "":
		return must(plannedRollout(string(must(os.ReadFile(*planFile))), *size))
	}
	return drawnRollout(*seed, *size)
}

// fromRelease: the old build is the release.  Of another commit it is not
// known which levels it supports, so it is only upgraded.
func fromRelease() bool { return begin.mixed() && cmp.Or(*oldBuild, release) == release }

func findOldBuild() string {
	if !fromRelease() {
		return *oldBuild
	}
	c := exec.Command("tests/releases/build.sh", release)
	c.Stderr = os.Stderr
	return strings.TrimSpace(string(must(c.Output()))) + "/build"
}

// install decides what the node runs from its next start on.
func (w *world) install(n *node, old bool) {
	n.Lock()
	defer n.Unlock()
	n.old, n.program = old, *build+"/bin/quorated"
	if old {
		n.program = w.oldFolder + "/bin/quorated"
	}
	note(&w.books, &w.books.Installs, Install{n.name, old && fromRelease(), now()})
}

func (n *node) isOld() bool {
	n.Lock()
	defer n.Unlock()
	return n.old
}

// setUp runs init or join with the command of the node's own release.
func (w *world) setUp(n *node, command ...string) error {
	if n.isOld() && fromRelease() {
		return w.quorateOf(w.oldFolder, n.settings(command...)...)
	}
	if command[0] == "init" && begin.mixed() {
		command = append(command, "--level", fmt.Sprint(releaseLevel))
	}
	return w.quorate(n.settings(command...)...)
}

// stages tells a random plan where the run stands.  Its time begins now.
func (w *world) stages() func() stage {
	from := now()
	return func() stage {
		s := stage{elapsed: float64(now()-from) / float64(max(1, *length)), final: w.final.Load()}
		for _, n := range w.nodes {
			if n.isOld() {
				s.old++
			}
		}
		return s
	}
}

// apartFromFinalize holds finalize commands back until the result is called,
// if the node is old.
func (w *world) apartFromFinalize(n *node) func() {
	if !n.isOld() {
		return func() {}
	}
	w.versionLock.Lock()
	return w.versionLock.Unlock
}

func (b blow) upgrade() error {
	b.install(b.at, false)
	b.span = 0
	return b.end(syscall.SIGTERM)
}

func (b blow) rollBack() error {
	b.versionLock.Lock()
	defer b.versionLock.Unlock()
	if b.final.Load() {
		return errNotDone
	}
	defer b.at.up()
	err := b.at.down(syscall.SIGTERM)
	b.install(b.at, true)
	b.rolledBack = now()
	return err
}

// finalize repeats the command until it succeeds, or is refused with the name
// of a member that runs the release.
func (b blow) finalize() error {
	return within(persistence, func() error {
		blockers, err := b.finalizeOnce()
		if _, refused := err.(refusal); refused &&
			slices.ContainsFunc(blockers, func(name string) bool { return strings.Contains(err.Error(), "("+name+")") }) {
			say("finalize is refused: %v", err)
			return nil
		}
		return err
	})
}

func (w *world) finalizeOnce() (blockers []string, err error) {
	w.versionLock.Lock()
	defer w.versionLock.Unlock()
	time.Sleep(w.rolledBack + confirmationLasts - now())
	w.rootKey.RLock()
	defer w.rootKey.RUnlock()
	from := now()
	err = w.order("upgrade", "finalize")
	_, refused := err.(refusal)
	f := Finalize{Accepted: err == nil, Refused: refused, From: from, Until: now()}
	w.books.Lock()
	defer w.books.Unlock()
	w.books.Finalizes = append(w.books.Finalizes, f)
	if f.Accepted || w.books.mayHaveRaised(f) {
		w.final.Store(true)
	}
	return w.books.blockers(f), err
}

// sawVersion notes what a node says of itself, if that has changed.
func (b *books) sawVersion(n *node, s status) {
	b.Lock()
	defer b.Unlock()
	if last := b.lastSighting(n.name, now()); last.Version != s.Version || last.Level != s.level() {
		b.Sightings = append(b.Sightings, Sighting{n.name, s.Version, s.level(), now()})
	}
}

// The release reports no level.
func (s status) level() int { return cmp.Or(s.Level, releaseLevel) }
