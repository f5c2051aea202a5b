package main

// The loss of a volume, and `quorate member restore`.  The new node has the lost one's issuers, so
// the rules need more than an issuer to know which node signed.

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"
)

// A Restore divides what the lost node signed from what its heir did, in time and in the log.
type Restore struct {
	Lost, Heir uint64
	At         time.Duration
	Index      int64
}

func (n *node) sealKey() string {
	file := path(n.name + ".seal")
	if _, err := os.Stat(file); err != nil {
		key := make([]byte, 32)
		rand.Read(key)
		need(os.WriteFile(file, key, 0o600))
	}
	return file
}

// allRestorable asks every node about every member.
func (w *world) allRestorable() error {
	for _, n := range w.nodes {
		s, err := read[struct {
			Members []struct{ State, Restorable string }
		}](w, n.https("/v1/status"))
		for _, m := range s.Members {
			if m.State != "removed" && (m.State != "voter" || m.Restorable != "yes") {
				err = fmt.Errorf("%s has a %s that is restorable: %s", n.name, m.State, m.Restorable)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// The node is in the middle of its work.
func (b blow) loseVolume() error {
	go b.fill(b.at, 200, 200*time.Millisecond)
	time.Sleep(b.between(0, 100*time.Millisecond))
	return cmp.Or(b.at.down(syscall.SIGKILL), b.restore(b.at))
}

func (b blow) loseVolumeOffline() error { return b.loseJournalAnd(b.restore) }

// restore brings back a node that is down, on an empty disk.
func (w *world) restore(n *node) error {
	r := Restore{Lost: n.id.Load()}
	note(&w.books, &w.books.LostNodes, r.Lost)
	need(errors.Join(os.RemoveAll(path(n.name)), os.RemoveAll(path(n.name+".published/ca-crl.pem"))))
	w.rootKey.RLock() // a forced change of the root would need a second restore
	defer w.rootKey.RUnlock()
	words := n.settings("member", "restore", n.name, "--seal-key", n.sealKey(), "-o", "json", "--server", w.servers())
	err := within(persistence, func() error {
		said, err := w.run(*build, words)
		return cmp.Or(err, json.Unmarshal(said, &struct{ ID *uint64 }{&r.Heir}))
	})
	other := w.nodes[(slices.Index(w.nodes, n)+1)%*size]
	if err = cmp.Or(err, within(persistence, func() error {
		v, err := read[struct{ Applied int64 }](w, other.https("/v1/view"+linearizable))
		r.Index = v.Applied
		return err
	})); err != nil {
		return err
	}
	r.At = now()
	note(&w.books, &w.books.Restores, r)
	n.id.Store(r.Heir)
	n.up()
	return within(persistence, w.allRestorable)
}

// ---- For the rules ----

// inLine finds, among that node's forebears and heirs, the one for which no restore came too late.
func (e *Evidence) inLine(node uint64, precedes func(Restore) bool) uint64 {
	for _, r := range e.Restores {
		if r.Lost == node {
			node = r.Heir
		}
	}
	for _, r := range slices.Backward(e.Restores) {
		if r.Heir == node && precedes(r) {
			node = r.Lost
		}
	}
	return node
}

// giver is the node that gave out the certificate.  nodes is from issuerNodes.
func (e *Evidence) giver(nodes map[string]uint64, h Held) uint64 {
	return e.inLine(nodes[h.issuerID()], func(r Restore) bool { return h.Until < r.At })
}

// signerAt is the node that had that node's issuers at an index of the log.
func (e *Evidence) signerAt(node uint64, index int64) uint64 {
	return e.inLine(node, func(r Restore) bool { return index <= r.Index })
}

// speaksFor: an heir's window counts from its forebears' last statement until it has made one itself.
func (e *Evidence) speaksFor(s Statement, node uint64) bool {
	for _, r := range slices.Backward(e.Restores) {
		if r.Heir == node && s.Node != node {
			node = r.Lost
		}
	}
	return s.Node == node
}

// wentWithJournal: a lost node's offline CRL may list it, although the log never had its revocation.
func (e *Evidence) wentWithJournal(log map[string]Record, serial string) bool {
	r, logged := log[serial]
	return len(e.Restores) > 0 && (!logged || !r.revokedInLog() && e.mayBeJournaled(r))
}
