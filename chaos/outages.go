package main

// Faults for a trust domain with an offline window.  Each cuts a node off for long enough that it
// issues from its journal, and then strikes at one moment of that journal's life.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

var outages = map[string]func(blow) error{
	"outage":       blow.outage,
	"outage-all":   blow.outageOfAll,
	"relapse":      blow.relapse,
	"journal-kill": blow.killWriter,
	"journal-torn": func(b blow) error { return b.spoilJournal(diskTorn) },
	"journal-full": func(b blow) error { return b.spoilJournal(diskFull) },
	"merge-kill":   blow.killMerger,
	"left-behind":  blow.leaveBehind,
	"journal-lost": blow.loseJournal,
	"window-ends":  blow.outlastWindow,

	"volume-lost":         blow.loseVolume,
	"volume-lost-offline": blow.loseVolumeOffline,
}

const (
	// A node that is cut off goes offline sooner, unless another fault keeps it from that.
	offlineWithin = 6 * time.Second
	// Entries after which a node compacts its log.
	shortLog = 1000
)

func outagePossible(kind string) bool {
	switch kind {
	case "left-behind":
		return *allowed > 0 && *size > 2
	case "volume-lost", "volume-lost-offline":
		return *restores
	case "window-ends":
		return *allowed > 0 && *allowed <= longestPause
	}
	return *allowed > 0
}

// outageSteps draws a random plan.  Each step has one outage and two other faults during it.
func outageSteps(seed uint64, look func() stage) func(func([]planned) bool) {
	kinds := func(all map[string]func(blow) error) []string {
		return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(kind string) bool {
			// journal-lost stands for the first, and the second takes as long as ten steps.
			return !possible(kind) || kind == "replace" || kind == "window-ends" || kind == "traitor"
		})
	}
	return func(yield func([]planned) bool) {
		dice := rand.New(rand.NewPCG(seed, 1<<61))
		first, others := kinds(outages), kinds(faults)
		if *restores {
			first = []string{"volume-lost", "volume-lost-offline"}
		}
		for look().elapsed < 1 {
			step := []planned{draw(dice, first[dice.IntN(len(first))])}
			step[0].span = min(step[0].span, 4*time.Second)
			for _, i := range dice.Perm(len(others))[:2] {
				p := draw(dice, others[i])
				p.span = min(p.span, 5*time.Second)
				p.after = time.Duration(dice.Int64N(int64(3*time.Second + step[0].span)))
				step = append(step, p)
			}
			if !yield(step) {
				return
			}
		}
	}
}

func (w *world) offlineStatus(n *node) (offlineStatus, error) {
	s, err := read[status](w, n.https("/v1/status"))
	return s.Offline, err
}

// apart loses those packets until the result is called, and returns when the node is offline.
func (b blow) apart(lost func(from, to netip.Addr) bool) (heal func()) {
	var o obstacle = func(from, to netip.Addr) (bool, time.Duration) {
		return isNode(from) && isNode(to) && lost(from, to), 0
	}
	b.obstacles.Store(&o, nil)
	within(offlineWithin, func() error {
		if s, err := b.offlineStatus(b.at); s.Since == nil {
			return cmp.Or(err, errors.New("it is not offline"))
		}
		return nil
	})
	return func() { b.obstacles.Delete(&o) }
}

func (b blow) isolate() (heal func()) {
	return b.apart(func(from, to netip.Addr) bool { return from == b.at.ip || to == b.at.ip })
}

// fill has new pods ask that node itself, until it has issued so many or the time is over.
func (b blow) fill(n *node, certificates int, limit time.Duration) {
	const pods = 8
	var all sync.WaitGroup
	end := now() + limit
	for i := range pods {
		all.Go(func() {
			a := b.newAgent(n, fmt.Sprint("rush-", i))
			a.server, a.Timeout = n.ip, 2*time.Second
			defer a.CloseIdleConnections()
			for got := 0; got < certificates/pods && now() < end; {
				if code, _ := a.ask(); code == "0" {
					got++
				} else {
					time.Sleep(50 * time.Millisecond)
				}
			}
		})
	}
	all.Wait()
}

func (b blow) outage() error {
	defer b.isolate()()
	time.Sleep(b.span)
	return nil
}

func (b blow) outageOfAll() error {
	defer b.apart(func(_, _ netip.Addr) bool { return true })()
	time.Sleep(b.span)
	return nil
}

func (b blow) restart(n *node) error {
	defer n.up()
	return n.down(syscall.SIGKILL)
}

// The node is killed after a block and during a burst, and must go on from its journal without a peer.
func (b blow) killWriter() error {
	defer b.isolate()()
	b.prosecuteBy(byIdentity, false)
	var burst sync.WaitGroup
	defer burst.Wait()
	burst.Go(func() { b.fill(b.at, 400, offlineWithin) })
	time.Sleep(b.between(30*time.Millisecond, 150*time.Millisecond))
	return b.restart(b.at)
}

func (b blow) spoilJournal(how int64) error {
	defer b.isolate()()
	b.fill(b.at, 24, time.Second)
	var burst sync.WaitGroup
	defer burst.Wait()
	burst.Go(func() { b.fill(b.at, 200, b.span+time.Second) })
	return b.spoilDisk(how)
}

// merging fills the journal, heals, and is true as soon as a part of the journal is in the log.
func (b blow) merging() bool {
	heal := b.isolate()
	b.fill(b.at, 480, 3*time.Second)
	heal()
	most := 0
	for end := now() + 2*offlineWithin; now() < end; time.Sleep(3 * time.Millisecond) {
		s, err := b.offlineStatus(b.at)
		if err == nil && s.Since == nil && (s.Journaled < most || s.Journaled == 0) {
			return s.Journaled > 0
		}
		most = max(most, s.Journaled)
	}
	return false
}

// Mostly the node that merges, and else the next one, which may lead.
func (b blow) killMerger() error {
	victim := b.nodes[(slices.Index(b.nodes, b.at)+b.dice.IntN(3)/2)%*size]
	if b.merging() {
		b.books.count("kills during a merge")
	}
	return b.restart(victim)
}

// The link fails again during the merge.
func (b blow) relapse() error {
	if b.merging() {
		b.books.count("cuts during a merge")
	}
	return b.outage()
}

// The others compact their logs meanwhile, so the node returns to a snapshot.
func (b blow) leaveBehind() error {
	defer b.isolate()()
	b.fill(b.at, 40, time.Second)
	b.fill(b.nodes[(slices.Index(b.nodes, b.at)+1)%*size], shortLog*3/2, 2*offlineWithin)
	time.Sleep(b.span)
	return nil
}

func (b blow) loseJournal() error { return b.loseJournalAnd(b.replace) }

func (b blow) loseJournalAnd(mend func(*node) error) error {
	heal := b.isolate()
	b.fill(b.at, 24, time.Second)
	time.Sleep(b.span)
	err := b.at.down(syscall.SIGKILL)
	heal()
	return cmp.Or(err, mend(b.at))
}

// dropJournal is no fault but a planted error: the node goes on as if it had issued nothing offline.
func (b blow) dropJournal() error {
	defer b.isolate()()
	b.fill(b.at, 8, offlineWithin)
	defer b.at.up()
	return cmp.Or(b.at.down(syscall.SIGKILL), os.Remove(path(b.at.name+"/node/journal.bin")))
}

// The span counts from the end of the window.  The node is asked all the while.
func (b blow) outlastWindow() error {
	defer b.isolate()()
	for end := now() + *allowed + b.span; now() < end; time.Sleep(time.Duration(*slower) * 250 * time.Millisecond) {
		b.fill(b.at, 8, 100*time.Millisecond)
	}
	return nil
}

// recoverWithout makes the other of two nodes the only member.
func (w *world) recoverWithout(lost *node) error {
	other := w.nodes[1-slices.Index(w.nodes, lost)]
	defer other.up()
	if err := other.down(syscall.SIGTERM); err != nil {
		return err
	}
	return within(persistence, func() error {
		err := w.quorate("recover", "--data", path(other.name), "--alone", "--yes")
		if err != nil && strings.Contains(err.Error(), "already the only member") { // an earlier command was killed after its work
			return nil
		}
		return err
	})
}
