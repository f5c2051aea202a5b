package main

// A proxy in front of the stand-in API server that loses its open watches.  Their connections stay up,
// answer pings and carry new requests.

import (
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// This fault takes as long as a watch, so it occurs only in plan files.
	streamsLost = "streams-lost"
	// A node may wait so long for the end of a watch, after the time that it asked for.
	watchGrace = 30 * time.Second
)

type watchKey struct {
	client   netip.Addr
	selector string
}

type stream struct {
	http.ResponseWriter
	ends      time.Duration
	lost      atomic.Bool
	swallowed atomic.Int64 // events
}

func (s *stream) Flush() { s.ResponseWriter.(http.Flusher).Flush() }

func (s *stream) Write(event []byte) (int, error) {
	if s.lost.Load() {
		s.swallowed.Add(1)
		return len(event), nil
	}
	return s.ResponseWriter.Write(event)
}

func watchTimeout(r *http.Request) time.Duration {
	seconds, _ := strconv.Atoi(r.FormValue("timeoutSeconds"))
	return time.Duration(seconds) * time.Second
}

type streamProxy struct {
	newest sync.Map // watchKey -> *stream
}

func (p *streamProxy) before(server http.HandlerFunc) http.HandlerFunc {
	return func(out http.ResponseWriter, r *http.Request) {
		if r.FormValue("watch") == "" {
			server(out, r)
			return
		}
		s := &stream{ResponseWriter: out, ends: now() + watchTimeout(r)}
		p.newest.Store(watchKey{must(netip.ParseAddrPort(r.RemoteAddr)).Addr(), r.FormValue("fieldSelector")}, s)
		if server(s, r); s.lost.Load() {
			<-r.Context().Done() // the end of the stream is lost too
		}
	}
}

// Every node must replace each of its watches, and then write the deny rules that are due.
func (b blow) loseStreams() error {
	lost := map[watchKey]*stream{}
	for key, s := range b.proxy.newest.Range {
		lost[key.(watchKey)] = s.(*stream)
		s.(*stream).lost.Store(true)
	}
	b.prosecuteBy(byIdentity, false) // its deny rule is an event to lose
	time.Sleep(b.span)
	var swallowed int64
	for key, s := range lost {
		err := within(s.ends+watchGrace+*patience-now(), func() error {
			if newest, _ := b.proxy.newest.Load(key); newest == s {
				return fmt.Errorf("%s has not replaced its silent watch of %s, which was to end at %.1f s",
					key.client, key.selector, s.ends.Seconds())
			}
			return nil
		})
		if err != nil {
			return err
		}
		swallowed += s.swallowed.Load()
	}
	if swallowed == 0 {
		return errors.New("no event was lost, so the fault proves nothing")
	}
	say("%d watches were replaced, after %d lost events", len(lost), swallowed)
	return within(*patience, b.books.awaitRules)
}
