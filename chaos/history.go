package main

// Could one machine, doing one thing at a time, have given all these answers?
// Porcupine says, for each object by itself (Herlihy and Wing 1990, §3.1).

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	theEnd = math.MaxInt64 - 2
	// Porcupine's memory grows with the square of a history's length.
	logPart = 4000
)

// All objects but the log.
var register = porcupine.Model{
	Init: func() any { return int64(0) },
	Step: func(state, input, _ any) (bool, any) {
		op := input.(Operation)
		return op.Write || state == op.Value, op.Value
	},
}

// The log only grows.  An operation's output is the index of the one before it.
var growing = porcupine.Model{
	Init: register.Init,
	Step: func(state, input, before any) (bool, any) {
		op := input.(Operation)
		return state == before && (!op.Write || state != op.Value), op.Value
	},
}

// objects adds what certificates and the last logs say to what clients noted.
func (e *Evidence) objects() map[string][]Operation {
	all, log := map[string][]Operation{}, e.Finals[0].bySerial()
	add := func(op Operation) { all[op.Object] = append(all[op.Object], op) }
	for _, op := range e.History {
		add(op)
	}
	for _, h := range e.Held {
		r, logged := log[h.Serial]
		if !logged && e.inGap(h) {
			continue
		}
		if r.Offline == nil {
			add(Operation{"log", true, false, r.Index, h.From, h.Until})
		} else {
			h.Until = theEnd - 1 // it takes effect with the merge
		}
		if strings.Contains(h.Proven, suspectPrefix) {
			continue // for the rule "covered"
		}
		if strings.Contains(h.Proven, "victim") {
			if r.Offline == nil {
				add(Operation{"identity " + h.Proven, false, false, 0, h.From, h.Until})
			}
			add(Operation{"identity " + h.Proven, false, false, r.state() - issued, theEnd, theEnd})
		} else {
			add(Operation{"serial " + h.Serial, true, false, issued, h.From, h.Until})
			add(Operation{"serial " + h.Serial, false, false, r.state(), theEnd, theEnd})
		}
	}
	return all
}

// A write without an answer may happen at any later time.  One whose value nobody read changes no verdict.
func ofRegister(ops []Operation) (history []porcupine.Operation) {
	for _, op := range ops {
		if op.Unknown {
			op.Until = math.MaxInt64
		}
		if !op.Unknown || slices.ContainsFunc(ops, func(o Operation) bool { return !o.Write && o.Value == op.Value }) {
			history = append(history, porcupine.Operation{Input: op, Call: int64(op.From), Return: int64(op.Until)})
		}
	}
	return history
}

// Each part begins with the operation, of all before it, that was called last: so nothing is lost by the cut.
func ofLog(ops []Operation) (parts [][]porcupine.Operation) {
	writesFirst := map[bool]int{false: 1}
	slices.SortFunc(ops, func(a, b Operation) int {
		return cmp.Or(cmp.Compare(a.Value, b.Value), writesFirst[a.Write]-writesFirst[b.Write], cmp.Compare(a.From, b.From))
	})
	var last Operation
	for chunk := range slices.Chunk(ops, logPart) {
		var part []porcupine.Operation
		var before int64
		for _, op := range append([]Operation{last}, chunk...) {
			part = append(part, porcupine.Operation{Input: op, Output: before, Call: int64(op.From), Return: int64(op.Until)})
			if before = op.Value; op.From > last.From {
				last = op
			}
		}
		parts = append(parts, part)
	}
	return parts
}

func linearizes(e *Evidence, broken complaint) {
	check := func(object string, model porcupine.Model, history []porcupine.Operation) {
		if said := porcupine.CheckOperationsTimeout(model, history, time.Minute); said != porcupine.Ok {
			broken("%s: porcupine says %s of its %d operations", object, said, len(history))
		}
	}
	for object, ops := range e.objects() {
		if object != "log" {
			check(object, register, ofRegister(ops))
			continue
		}
		for _, part := range ofLog(ops) {
			check(object, growing, part)
		}
	}
}
