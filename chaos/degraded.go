package main

// Faults of a network that half works.  Nodes must overcome them while they last, so each stays on
// until it has been judged.

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// They join the other faults only in a run with names and without an old build, which promises none of this.
var degradations = map[string]func(blow) error{
	"dns-first-down": func(b blow) error {
		return b.hamperDNS(func(l *lookup) bool { l.lost = l.lost || l.server == 0; return l.server == 0 })
	},
	"dns-slow": func(b blow) error {
		return b.hamperDNS(func(l *lookup) bool { l.delay = slowAnswer; return true })
	},
	"dns-failing": func(b blow) error {
		return b.breakDNS(func(l *lookup) bool { l.code = dnsmessage.RCodeServerFailure; return true })
	},
	"dns-silent": func(b blow) error {
		return b.breakDNS(func(l *lookup) bool { l.lost = true; return true })
	},
	"dns-moved":    func(b blow) error { return b.spoilGateways(func() { b.gateways.moves.Add(1) }) },
	"flows-lost":   func(b blow) error { return b.spoilGateways(func() { b.gateways.forget(b.at) }) },
	"address-dead": blow.deadAddress,
	"wan":          blow.wan,
}

const (
	slowAnswer = 2 * time.Second
	// The default of resolv.conf(5).  A node may spend it on top of the run's patience.
	resolverTimeout = 5 * time.Second
	wanRoundTrip    = 150 * time.Millisecond
	wanLoss         = 0.02
)

// ---- The verdict ----

// judgeable is false if DNS is gone beside another fault: a new process or address needs an answer.
func judgeable(step []planned) bool {
	return len(step) == 1 || !slices.ContainsFunc(step, func(p planned) bool {
		return p.kind == "dns-failing" || p.kind == "dns-silent"
	})
}

// endure waits for the span and for the step's ordinary faults.  The trust domain must then work,
// and hits, which counts what the fault has spoiled, must show that a node met it.
func (b blow) endure(hits func() int64) error {
	time.Sleep(b.span)
	if judgeable(b.step) {
		b.ordinary.Wait()
		from := now()
		err := within(*patience+resolverTimeout, func() error { return b.worksSince(from) })
		if err != nil {
			return fmt.Errorf("while it lasts, %w", err)
		}
		say("all nodes work after %.1f s more", (now() - from).Seconds())
	}
	if len(b.step) > 1 && hits() == 0 {
		return errNotDone // another fault may have hidden it
	}
	return within(*patience, func() error { return met(hits) })
}

func met(hits func() int64) error {
	if hits() == 0 {
		return errors.New("no node met the fault, so it proves nothing")
	}
	return nil
}

// worksSince does not rely on issuance alone, which an offline node or another cluster's can do.
func (w *world) worksSince(t time.Duration) error {
	if err := w.gateways.connectedSince(t, w.nodes); err != nil {
		return err
	}
	for _, n := range w.nodes {
		if err := w.readHead(n); err != nil {
			return fmt.Errorf("%s has no quorum: %w", n.name, err)
		}
	}
	return cmp.Or(w.well(0), w.books.servedSince(t))
}

// endureRestart also demands that new processes, which remember no address, get through.
func (b blow) endureRestart(hits func() int64) error {
	if err := cmp.Or(b.restart(b.at), b.endure(hits)); err != nil || !judgeable(b.step) {
		return err
	}
	return within(*patience, b.askByName)
}

func (b blow) askByName() error { return b.quorate("member", "list", "--server", b.at.host()+":8444") }

// ---- DNS ----

// spoilDNS counts the nodes' queries for which spoil is true.
func (b blow) spoilDNS(spoil func(*lookup) bool) (hits func() int64, heal func()) {
	var count atomic.Int64
	var f dnsFault = func(l *lookup) {
		if spoil(l) && isNode(l.from) {
			count.Add(1)
		}
	}
	b.dnsFaults.Store(&f, nil)
	return count.Load, func() { b.dnsFaults.Delete(&f) }
}

// Names still resolve.
func (b blow) hamperDNS(spoil func(*lookup) bool) error {
	hits, heal := b.spoilDNS(spoil)
	defer heal()
	return b.endureRestart(hits)
}

var blamesDNS = regexp.MustCompile(`(?i)\bDNS\b|resolv|look.?up`)

// No name resolves.  Links are cut until nodes ask again, and must return with answers that have expired.
func (b blow) breakDNS(spoil func(*lookup) bool) error {
	hits, heal := b.spoilDNS(spoil)
	defer heal()
	_, mend := b.obstruct(longLinks(0, 1))
	within(*patience, func() error { return met(hits) })
	time.Sleep(nameTTL)
	mend()
	if err := b.endure(hits); err != nil || !judgeable(b.step) {
		return err
	}
	return b.explainsDNS()
}

// A new process has no answer to fall back on, and must say which step fails.
func (b blow) explainsDNS() error {
	log := func() []byte { return must(os.ReadFile(path("log/" + b.at.name))) }
	before := len(log())
	if err := b.restart(b.at); err != nil {
		return err
	}
	if err := b.askByName(); err == nil || !blamesDNS.MatchString(err.Error()) {
		return fmt.Errorf("the command does not report the failed look-up: %v", err)
	}
	return within(*patience+resolverTimeout, func() error {
		if !blamesDNS.Match(log()[before:]) {
			return errors.New("no event reports the failed look-up")
		}
		return nil
	})
}

// ---- Addresses and links ----

func (b blow) spoilGateways(spoil func()) error {
	before := b.gateways.dropped.Load()
	spoil()
	return b.endure(func() int64 { return b.gateways.dropped.Load() - before })
}

// obstruct counts the nodes' packets that the obstacle loses.
func (b blow) obstruct(o obstacle) (hits func() int64, heal func()) {
	var count atomic.Int64
	var counting obstacle = func(from, to netip.Addr) (bool, time.Duration) {
		lost, delay := o(from, to)
		if lost && isNode(from) {
			count.Add(1)
		}
		return lost, delay
	}
	b.obstacles.Store(&counting, nil)
	return count.Load, func() { b.obstacles.Delete(&counting) }
}

// Each name gets a first address that drops packets.  It shares a longer prefix with every client than
// the real one does, so it stays first when a resolver sorts them (RFC 6724, section 6, rule 9).
func (b blow) deadAddress() error {
	dead := address(around, 100)
	hits, heal := b.obstruct(func(_, to netip.Addr) (bool, time.Duration) { return to == dead, 0 })
	defer heal()
	_, healDNS := b.spoilDNS(func(l *lookup) bool { l.addresses = slices.Insert(l.addresses, 0, dead); return true })
	defer healDNS()
	return b.endureRestart(hits)
}

func (b blow) wan() error {
	hits, heal := b.obstruct(longLinks(wanRoundTrip, wanLoss))
	defer heal()
	if err := b.endureRestart(hits); err != nil || len(b.step) > 1 {
		return err
	}
	if from := now(); b.readHead(b.at) == nil && now()-from < wanRoundTrip {
		return errors.New("a linearizable read took less than a round trip")
	}
	return nil
}
