// Command ztunnel stands in for Istio's ztunnel as a client of the CA. It takes
// the settings that ztunnel's chart gives, and proxies nothing.
//
// Like ztunnel, it holds one certificate for each identity, retries every
// failure for ever, and is ready whether or not it gets any. In place of istiod
// and of the clock, a test drives it over HTTP at INSTANCE_IP:15021:
//
//	POST /fetch?id=URI   a pod with that identity has come, or its renewal is due
//	POST /forget?id=URI  the last such pod has gone
//	GET  /state?id=URI   a state, as JSON
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"sync"
	"time"
)

const (
	firstRetry = time.Second
	lastRetry  = 150 * time.Second
	concurrent = 8
)

// state is what is known of one identity since its last /fetch.
type state struct {
	Chain      string `json:"chain"` // PEM; empty: no request has succeeded
	Error      string `json:"error"` // of the last request
	Failures   int    `json:"failures"`
	Connection int    `json:"connection"` // of the last request, counted from 1
	cancel     context.CancelFunc
}

type agent struct {
	ca     *caClient
	slots  chan struct{}
	mu     sync.Mutex
	states map[string]*state
}

func (a *agent) fetch(ctx context.Context, id string, s *state) {
	for pause := firstRetry; ctx.Err() == nil; pause = min(2*pause, lastRetry) {
		a.slots <- struct{}{}
		chain, connection, err := a.ca.certificate(id)
		<-a.slots
		log.Printf("%s on connection %d: error %v", id, connection, err)
		a.mu.Lock()
		s.Chain, s.Connection, s.Error = chain, connection, ""
		if err != nil {
			s.Error = err.Error()
			s.Failures++
		}
		a.mu.Unlock()
		if err == nil {
			return
		}
		time.Sleep(time.Duration(float64(pause) * (0.8 + 0.4*rand.Float64())))
	}
}

func (a *agent) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	id := r.URL.Query().Get("id")
	a.mu.Lock()
	defer a.mu.Unlock()
	s := a.states[id]
	switch r.Method + " " + r.URL.Path {
	case "GET /healthz/ready":
	case "POST /fetch", "POST /forget":
		if s != nil {
			s.cancel()
			delete(a.states, id)
		}
		if r.URL.Path == "/fetch" {
			ctx, cancel := context.WithCancel(context.Background())
			a.states[id] = &state{cancel: cancel}
			go a.fetch(ctx, id, a.states[id])
		}
	case "GET /state":
		if s == nil || json.NewEncoder(w).Encode(s) != nil {
			http.NotFound(w, r)
		}
	default:
		http.NotFound(w, r)
	}
}

func required(name string) string {
	value := os.Getenv(name)
	if value == "" {
		log.Fatalf("%s is not set", name)
	}
	return value
}

func main() {
	a := &agent{
		ca: &caClient{
			address:   required("CA_ADDRESS"),
			cluster:   required("ISTIO_META_CLUSTER_ID"),
			rootFile:  cmp.Or(os.Getenv("CA_ROOT_CA"), "/var/run/secrets/istio/root-cert.pem"),
			tokenFile: cmp.Or(os.Getenv("AUTH_TOKEN"), "/var/run/secrets/tokens/istio-token"),
		},
		slots:  make(chan struct{}, concurrent),
		states: map[string]*state{},
	}
	log.Fatal(http.ListenAndServe(net.JoinHostPort(required("INSTANCE_IP"), "15021"), a))
}
