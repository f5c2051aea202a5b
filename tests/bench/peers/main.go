// One client for four CAs, so that they get the same requests: P-256 keys, so many
// at once, on connections that stay.  Prints one line of JSON; a request that fails,
// or a certificate for another key, ends it.
package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"flag"
	"log"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	connections = 4
	streams     = 16 // on each
	keys        = 1024
)

var (
	protocol = flag.String("protocol", "istio", "istio, step or spire")
	servers  = flag.String("server", "", "HOST:PORT,...: connections go to them in turn")
	name     = flag.String("name", "", "in the server's certificate, if that is not its address")
	root     = flag.String("root", "", "file with the trusted root")
	tokens   = flag.String("tokens", "", "file with tokens, one a line; for SPIRE a join token")
	identity = flag.String("identity", "", "SPIFFE ID that is asked for")
	length   = flag.Duration("for", 5*time.Second, "how long")
)

type request struct {
	key        *ecdsa.PrivateKey
	spki, der  []byte
	pem, token string
}

// A connection: gives the leaf, in DER.
type asker func(*request) []byte

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func newRequest(token string) *request {
	r := &request{key: must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), token: token}
	r.spki = must(x509.MarshalPKIXPublicKey(r.key.Public()))
	r.der = must(x509.CreateCertificateRequest(rand.Reader,
		&x509.CertificateRequest{URIs: []*url.URL{must(url.Parse(*identity))}}, r.key))
	r.pem = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: r.der}))
	return r
}

// How long each request took, in order of that.
func drive(askers []asker, requests []*request) []time.Duration {
	var all sync.WaitGroup
	took := make([][]time.Duration, connections*streams)
	end := time.Now().Add(*length)
	for s := range took {
		all.Go(func() {
			for i := s; time.Now().Before(end); i += len(took) {
				r, began := requests[i%len(requests)], time.Now()
				if !bytes.Contains(askers[s%connections](r), r.spki) {
					log.Fatal("the answer is no certificate for our key")
				}
				took[s] = append(took[s], time.Since(began))
			}
		})
	}
	all.Wait()
	return slices.Sorted(slices.Values(slices.Concat(took...)))
}

func main() {
	flag.Parse()
	dial := protocols[*protocol]
	if dial == nil {
		log.Fatalf("-protocol %s: expected istio, step or spire", *protocol)
	}
	trust := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: *name}
	trust.RootCAs.AppendCertsFromPEM(must(os.ReadFile(*root)))
	proofs := strings.Fields(string(must(os.ReadFile(*tokens))))
	addresses := strings.Split(*servers, ",")
	if *protocol == "spire" {
		attest(addresses[0], trust, newRequest(proofs[0]))
	}

	var requests []*request
	for i := range keys {
		requests = append(requests, newRequest(proofs[i%len(proofs)]))
	}
	var askers []asker
	for i := range connections {
		askers = append(askers, dial(addresses[i%len(addresses)], trust.Clone()))
		askers[i](requests[0]) // the handshake is not measured
	}
	began := time.Now()
	took := drive(askers, requests)
	check(json.NewEncoder(os.Stdout).Encode(map[string]int64{
		"served": int64(len(took)),
		"rate":   int64(float64(len(took)) / time.Since(began).Seconds()),
		"p50_us": took[len(took)/2].Microseconds(),
		"p99_us": took[len(took)*99/100].Microseconds(),
	}))
}
