package main

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/mod/sumdb/tlog"
)

// Evidence is all that the judge and the report get to see.
type Evidence struct {
	Clusters  []string
	Steps     []Step
	Terms     []Term
	Requests  []Request
	Held      []Held
	History   []Operation
	Heads     []Head
	Roots     [][]byte // each that a bundle had, once
	CRLs      []CRL    // each that was served or published, once
	Incidents []string
	Served    map[string]int // how often each kind of client got what it wanted

	Mixed     bool // the trust domain began at the release's level
	Installs  []Install
	Finalizes []Finalize
	Sightings []Sighting

	Began       time.Time
	Window      time.Duration // 0: no node may issue offline
	Statements  []Statement   // each that a view had, once
	Revocations []Revocation
	Showings    []Showing // in the order of the reads
	RuleChanges []RuleChange
	LostNodes   []uint64
	Restores    []Restore

	// In the end
	Tree    tlog.Tree
	Issuers map[string]Issuer
	Finals  []Final
	Audit   Audit
}

type Fault struct {
	Kind, Node  string
	From, Until time.Duration
}

type Step struct {
	Faults             []Fault
	From, Healed, Well time.Duration
	Why                string // not all were well in time
}

type Term struct {
	Leader string
	From   time.Duration
}

// A Request is an agent's, with all its attempts.
type Request struct {
	Cluster     string
	From, Until time.Duration
	Failed      bool
	Why         string // its first attempt did
}

// Held is a certificate that a client got.
type Held struct {
	Serial       string
	Leaf, Issuer []byte
	Proven       string // the name that its proof had; empty: it had no proof
	Parent       string // the serial of the certificate that was its proof, if one was
	Key          []byte
	From, Until  time.Duration
}

// An Operation reads or writes one number of the replicated state.
type Operation struct {
	Object         string
	Write, Unknown bool
	Value          int64
	From, Until    time.Duration
}

// What the object "serial X" can be; "identity X" is 1 once it is blocked.
const (
	absent = iota
	issued
	revoked
)

type Head struct {
	tlog.Tree
	Node, Digest string         // of the state; a checkpoint is read without
	Proof        tlog.TreeProof // that the last tree continues it
}

type CRL struct {
	Issuer     string
	Number     int64
	Content    [32]byte
	ThisUpdate time.Time
	Serials    []string
}

// An Outlet is one place where a node shows an issuer's CRL.
type Outlet struct {
	Node          uint64
	Where, Issuer string
}

type Showing struct {
	Outlet
	Number int64
	At     time.Duration
}

type Issuer struct {
	Cert []byte
	Lost time.Time // with its node; zero: it was not
}

type Record struct {
	Index                       int64
	Serial, SHA256, Issuer, URI string
	Revoked                     *Revoked
	Offline                     *time.Time // when it was issued, if that was without a quorum
	NotAfter                    time.Time  `json:"not_after"`
}

type Revoked struct {
	Time   time.Time
	Logged *bool // false: only the answering node's journal has the revocation
}

// revokedInLog ignores a journaled revocation, which other nodes do not show and a lost disk undoes.
func (r Record) revokedInLog() bool {
	return r.Revoked != nil && (r.Revoked.Logged == nil || *r.Revoked.Logged)
}

// Final is what a node has when all is over.
type Final struct {
	Node, Head string
	Version    string
	Level      int
	Log        []Record
	Rebuilt    map[string][]byte // some certificates, by serial
	CRLs       []byte
	Published  map[string]string // the same, by where
}

type books struct {
	sync.Mutex
	Evidence
	seen sync.Map
}

func note[T any](b *books, list *[]T, v T) {
	b.Lock()
	defer b.Unlock()
	*list = append(*list, v)
}

func (b *books) count(what string) {
	b.Lock()
	defer b.Unlock()
	b.Served[what]++
}

func (b *books) isLost(node uint64) bool {
	b.Lock()
	defer b.Unlock()
	return slices.Contains(b.LostNodes, node)
}

func (b *books) isNew(key any) bool {
	_, had := b.seen.LoadOrStore(key, nil)
	return !had
}

func (b *books) incident(format string, a ...any) {
	say(format, a...)
	note(b, &b.Incidents, fmt.Sprintf("at %.1f s ", now().Seconds())+fmt.Sprintf(format, a...))
}

func (b *books) saw(object string, value int64, from time.Duration) {
	note(b, &b.History, Operation{Object: object, Value: value, From: from, Until: now()})
}

// write runs a command that sets the object.  If it says that it failed, it is held to that.
func (b *books) write(object string, value int64, command func() error) error {
	from, err := now(), command()
	if _, refused := err.(refusal); !refused {
		note(b, &b.History, Operation{object, true, err != nil, value, from, now()})
	}
	return err
}
