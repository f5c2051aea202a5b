package main

// The clients of a run with an offline window: workloads that are revoked while they ask on both
// sides of a partition, and a reader of the nodes' completeness statements.

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	suspectPrefix = "suspect-"
	// A CRL's thisUpdate is this long before its content was frozen.
	crlBackdate = 10 * time.Minute
)

type offlineStatus struct {
	Since                  *time.Time
	Journaled, Revocations int
}

// ---- Statements ----

func (w *world) readStatements(n *node) error {
	v, err := read[view](w, n.https("/v1/view"))
	for _, is := range v.Issuers {
		for _, c := range v.CRLs {
			s := Statement{is.Node, is.KeyID, c.SignedIndex, c.ThisUpdate.Add(crlBackdate), c.NextUpdate}
			if c.Issuer == is.KeyID && c.Number != 0 && w.books.isNew(s) {
				note(&w.books, &w.books.Statements, s)
			}
		}
	}
	return err
}

// ---- Revocations ----

// A delivery is what `quorate revoke` reports with a window.
type delivery struct {
	Logged bool
	Nodes  []struct {
		ID      uint64
		Outcome string
		InForce bool `json:"in_force"`
	}
}

// errJournaled: the revocation takes effect at some later time.
var errJournaled = errors.New("the revocation is only journaled")

func (w *world) deliver(target ...string) (d delivery, err error) {
	said, err := w.run(*build, slices.Concat([]string{"revoke", "-o", "json", "--server", w.servers()}, target))
	if json.Unmarshal(said, &d) == nil { // also with exit status 4: no certificate matched
		err = nil
	}
	return d, err
}

// revokeNow succeeds only if the log has the revocation.
func (w *world) revokeNow(target string) error {
	if *allowed == 0 {
		return w.order("revoke", target)
	}
	d, err := w.deliver(target)
	if err == nil && !d.Logged {
		return errJournaled
	}
	return err
}

// A suspect is one workload, alone in its namespace and with one pod, all of one name.
type suspect struct {
	*world
	name string
	sync.Mutex
	has []*tls.Certificate
}

func (s *suspect) any() *tls.Certificate {
	s.Lock()
	defer s.Unlock()
	if len(s.has) == 0 {
		return nil
	}
	return pick(s.has)
}

// askOnce renews that certificate, or without one shows a token.
func (s *suspect) askOnce(n *node, parent *tls.Certificate) {
	a := s.newAgent(n, s.name)
	defer a.CloseIdleConnections()
	a.server, a.Timeout = n.ip, time.Second
	if parent != nil {
		a.token, a.parent = "", parent.Leaf.SerialNumber.Text(16)
		a.Transport.(*http.Transport).TLSClientConfig.Certificates = []tls.Certificate{*parent}
	}
	if a.ask(); a.last != nil {
		s.Lock()
		defer s.Unlock()
		s.has = append(s.has, a.last)
	}
}

func (s *suspect) askEverywhere() {
	var all sync.WaitGroup
	for _, n := range s.nodes {
		all.Go(func() {
			s.askOnce(n, nil)
			s.askOnce(n, s.any())
			s.askOnce(n, s.any())
		})
	}
	all.Wait()
}

func (s *suspect) target(r *Revocation) []string {
	return map[string][]string{
		byIdentity: {identity(s.name)}, byPod: {"--pod", s.name},
		bySerial: {r.Serial}, byNamespace: {"--namespace", s.name},
		byNamespaceBlock: {"--namespace", s.name, "--block"},
	}[r.By]
}

func (s *suspect) revoke(r *Revocation) error {
	var racing sync.WaitGroup
	defer racing.Wait()
	racing.Go(func() {
		time.Sleep(rand.N(100 * time.Millisecond))
		s.askEverywhere()
	})
	r.From = now()
	d, err := s.deliver(s.target(r)...)
	_, r.Refused = err.(refusal)
	r.Until, r.Logged, r.Unanswered = now(), d.Logged, len(d.Nodes) == 0 && !d.Logged
	for _, n := range d.Nodes {
		r.Unanswered = r.Unanswered || n.Outcome == "unknown"
		if n.Outcome == "journaled" {
			r.Journaled = append(r.Journaled, n.ID)
		}
		if n.InForce {
			r.InForce = append(r.InForce, n.ID)
		}
	}
	for _, n := range s.nodes {
		s.probe(n, r)
	}
	return err
}

func (s *suspect) lift(r *Revocation) {
	from := now()
	d, err := s.deliver(append(without(s.target(r), []string{"--block"}), "--lift")...)
	if _, refused := err.(refusal); refused {
		return
	}
	// The command names no node if all have applied the lift from the log.
	r.Lift = &Lift{From: from, Until: now(), Accepted: err == nil && (d.Logged || len(d.Nodes) == 0)}
	r.Lift.Offline = err != nil && *allowed != 0
	for _, n := range d.Nodes {
		r.Lift.Offline = r.Lift.Offline || n.Outcome == "journaled" || n.Outcome == "unknown"
		if n.Outcome == "journaled" {
			r.Lift.Journaled = append(r.Lift.Journaled, n.ID)
		}
	}
}

// prosecute revokes a workload in one of five ways, and lifts half of the blocks again.
func (w *world) prosecute() error {
	return w.prosecuteBy(pick([]string{byIdentity, byPod, bySerial, byNamespace, byNamespaceBlock}), rand.N(2) == 0)
}

func (w *world) prosecuteBy(by string, lifts bool) error {
	s := &suspect{world: w, name: fmt.Sprint(suspectPrefix, rand.Uint64())}
	if s.askEverywhere(); s.any() == nil {
		return errors.New("no node issues")
	}
	r := Revocation{Identity: identity(s.name), Serial: s.any().Leaf.SerialNumber.Text(16), By: by}
	time.Sleep(rand.N(time.Second))
	err := s.revoke(&r)
	s.askEverywhere()
	if r.blocks() && lifts {
		time.Sleep(rand.N(time.Second))
		s.lift(&r)
		s.askEverywhere()
	}
	note(&w.books, &w.books.Revocations, r)
	return err
}
