package main

// A stand-in for the AuthorizationPolicy routes of a Kubernetes API server.  Each node writes a policy
// of its cluster's name, and all write one more, as nodes with remote access do.

import (
	"cmp"
	crand "crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	policiesPath = "/apis/security.istio.io/v1/namespaces/istio-system/authorizationpolicies"
	sharedPolicy = "shared"
)

func hasDenyRules() bool { return *allowed > 0 && *clusters == 0 }

func policiesServer() string { return outside().String() + ":6444" }

func (n *node) denySettings() []string {
	row := "kubernetes.deny_policies=" + n.name + "/istio-system/"
	return []string{"kubernetes.server=" + policiesServer(), "kubernetes.credentials=" + path("policies"),
		"kubernetes.protocols_only=true",
		row + n.name, row + sharedPolicy}
}

type policy struct {
	Metadata map[string]any  `json:"metadata"`
	Spec     json.RawMessage `json:"spec"`
}

func (p policy) denied() (principals []string) {
	var spec struct {
		Action string
		Rules  []struct {
			From []struct{ Source struct{ Principals []string } }
		}
	}
	if json.Unmarshal(p.Spec, &spec) != nil || spec.Action != "DENY" {
		return nil
	}
	for _, rule := range spec.Rules {
		for _, from := range rule.From {
			principals = append(principals, from.Source.Principals...)
		}
	}
	return principals
}

type policyStore struct {
	sync.Mutex
	versions map[string][]policy // a resourceVersion counts these
	changed  chan struct{}       // closed and replaced at each write
	written  func(name string, had, has []string)
}

func (s *policyStore) history(name string) ([]policy, <-chan struct{}) {
	s.Lock()
	defer s.Unlock()
	return s.versions[name], s.changed
}

func (s *policyStore) listOrWatch(out http.ResponseWriter, r *http.Request) {
	name, send := strings.TrimPrefix(r.FormValue("fieldSelector"), "metadata.name="), json.NewEncoder(out).Encode
	if all, _ := s.history(name); r.FormValue("watch") == "" {
		send(map[string]any{"metadata": map[string]string{"resourceVersion": fmt.Sprint(len(all))}, "items": all[max(0, len(all)-1):]})
		return
	}
	over := time.After(cmp.Or(watchTimeout(r), time.Hour))
	for sent, _ := strconv.Atoi(r.FormValue("resourceVersion")); r.Context().Err() == nil; {
		all, changed := s.history(name)
		for ; sent < len(all); sent++ {
			send(map[string]any{"type": "MODIFIED", "object": all[sent]})
		}
		out.(http.Flusher).Flush()
		select {
		case <-changed:
		case <-over:
			return
		case <-r.Context().Done():
		}
	}
}

// refuse sends a Status object, by which a node tells the API server from a proxy.
func refuse(out http.ResponseWriter, code int) {
	out.WriteHeader(code)
	json.NewEncoder(out).Encode(map[string]any{"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code,
		"reason": strings.ReplaceAll(http.StatusText(code), " ", ""), "message": http.StatusText(code)})
}

// write creates a policy, or replaces the version that the writer names.
func (s *policyStore) write(out http.ResponseWriter, r *http.Request) {
	var had, p policy
	if json.NewDecoder(r.Body).Decode(&p) != nil || p.Metadata == nil {
		refuse(out, http.StatusBadRequest)
		return
	}
	s.Lock()
	defer s.Unlock()
	name := r.PathValue("name")
	all := s.versions[name]
	if len(all) > 0 {
		had = all[len(all)-1]
	}
	if p.Metadata["resourceVersion"] != had.Metadata["resourceVersion"] {
		refuse(out, http.StatusConflict)
		return
	}
	p.Metadata["resourceVersion"] = fmt.Sprint(len(all) + 1)
	s.written(name, had.denied(), p.denied())
	close(s.changed)
	s.versions[name], s.changed = append(all, p), make(chan struct{})
}

func (w *world) servePolicies() {
	key := newKey()
	form := &x509.Certificate{IPAddresses: []net.IP{outside().AsSlice()}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: began.AddDate(0, 0, -1), NotAfter: began.AddDate(1, 0, 0)}
	form.Subject.CommonName = "policies"
	der := must(x509.CreateCertificate(crand.Reader, form, form, key.Public(), key))
	need(os.Mkdir(path("policies"), 0o700))
	need(os.WriteFile(path("policies/ca.crt"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	need(os.WriteFile(path("policies/token"), []byte("any"), 0o600))

	s := &policyStore{versions: map[string][]policy{}, changed: make(chan struct{}), written: w.sawPolicy}
	routes := http.NewServeMux()
	routes.HandleFunc("/", func(out http.ResponseWriter, _ *http.Request) { refuse(out, http.StatusNotFound) })
	routes.HandleFunc("GET "+policiesPath, w.proxy.before(s.listOrWatch))
	routes.HandleFunc("PUT "+policiesPath+"/{name}", s.write)
	routes.HandleFunc("PATCH "+policiesPath+"/{name}", s.write)
	server := &http.Server{Handler: routes, ErrorLog: log.New(io.Discard, "", 0),
		TLSConfig: &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}}
	go server.ServeTLS(must(net.Listen("tcp", policiesServer())), "", "")
}
