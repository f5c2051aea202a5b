package main

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// staleRead gives, after all else, what an object of that kind was at first.
func staleRead(kind string, value int64) func(*Evidence) {
	return func(e *Evidence) {
		i := slices.IndexFunc(e.History, func(op Operation) bool { return strings.HasPrefix(op.Object, kind) && !op.Unknown })
		e.History = append(e.History, Operation{Object: e.History[i].Object, Value: value, From: now(), Until: now()})
	}
}

type plantedError struct {
	rule, what string
	spoil      func(*Evidence)
}

var errorsToPlant = []plantedError{
	{"linearizable", "a revoked certificate is read as good", staleRead("serial", issued)},
	{"linearizable", "a blocked workload is served", staleRead("identity", 0)},
	{"linearizable", "an old policy is read", staleRead("policy", 0)},
	{"linearizable", "old token keys are read", staleRead("keys", 0)},
	{"linearizable", "the log is read short", staleRead("log", 1)},
	{"linearizable", "a certificate is logged before it is asked for", func(e *Evidence) { e.Held[0].From, e.Held[0].Until = now(), now() }},
	{"logged", "a node lacks a record", func(e *Evidence) {
		e.Finals[1].Log = slices.DeleteFunc(e.Finals[1].Log, func(r Record) bool { return r.Serial == e.Held[0].Serial })
	}},
	{"logged", "a client has another bit", func(e *Evidence) { e.Held[0].Leaf[100] ^= 1 }},
	{"once", "a serial is given twice", func(e *Evidence) { e.Held[1].Serial = e.Held[0].Serial }},
	{"once", "a serial is logged twice", func(e *Evidence) { e.Finals[1].Log[1] = e.Finals[1].Log[0] }},
	{"identity", "a name is not the proof's", func(e *Evidence) { e.Held[0].Proven = identity("other") }},
	{"identity", "no root is behind a chain", func(e *Evidence) { e.Roots = nil }},
	{"crl-number", "a number has two contents", func(e *Evidence) { e.CRLs = append(e.CRLs, e.CRLs[0]); e.CRLs[0].Content[0] ^= 1 }},
	{"revoked", "a CRL lacks a certificate", func(e *Evidence) { e.Finals[0].CRLs, e.Issuers = nil, nil }},
	{"heads", "a head is of another log", func(e *Evidence) { e.Heads[0].Hash[0] ^= 1 }},
	{"heads", "one log has two states", func(e *Evidence) { e.Heads = append(e.Heads, e.Heads[0]); e.Heads[0].Digest = "other" }},
	{"identity", "an impostor's is logged", func(e *Evidence) { e.Finals[0].Log[0].URI = identity(coveted) }},
	{"equal", "a node ends with another state", func(e *Evidence) { e.Finals[1].Head = "" }},
	{"equal", "what is published is old", func(e *Evidence) { e.Finals[1].Published["publish.dir"] = "" }},
	{"finalize", "it is accepted while a member runs 1.0", func(e *Evidence) {
		e.Installs = append(e.Installs, Install{e.Clusters[1], true, now()})
		e.Finalizes = append(e.Finalizes, Finalize{Accepted: true, From: now(), Until: now()})
	}},
	{"finalize", "a refused one raises the level", func(e *Evidence) {
		e.Mixed, e.Finalizes, e.Finals[0].Level = true, []Finalize{{Refused: true}}, releaseLevel+1
	}},
	{"finalize", "a node is at the next level too early", func(e *Evidence) {
		e.Mixed, e.Sightings[0].Level = true, releaseLevel+1
	}},
	{"level", "a node ends at another level", func(e *Evidence) { e.Finals[1].Level++ }},
	{"level", "an accepted finalize is lost", func(e *Evidence) {
		e.Mixed, e.Sightings, e.Finalizes = true, nil, []Finalize{{Accepted: true}}
		for i := range e.Finals {
			e.Finals[i].Level = releaseLevel
		}
	}},
	{"level", "a rollback leaves the new build running", func(e *Evidence) {
		e.Installs, e.Finals[1].Version = append(e.Installs, Install{e.Clusters[1], true, now()}), "other"
	}},
	{"healing", "a node stays behind", func(e *Evidence) { e.Steps[0].Well += *patience }},
	{"incident", "a node ends by itself", func(e *Evidence) { e.Incidents = []string{"ended"} }},
}

// plant spoils copies of evidence that was found good: does each rule notice?
func plant(good *Evidence) bool {
	text, all := must(json.Marshal(good)), true
	planted := errorsToPlant
	if good.Window > 0 {
		planted = offlineErrors
	}
	for _, p := range planted {
		var e Evidence
		var before, after int
		need(json.Unmarshal(text, &e))
		rules[p.rule](&e, func(string, ...any) { before++ })
		p.spoil(&e)
		rules[p.rule](&e, func(string, ...any) { after++ })
		if before > 0 || after == 0 {
			all = false
			fmt.Print("not ")
		}
		fmt.Printf("ok rule %s finds that %s\n", p.rule, p.what)
	}
	return all
}
