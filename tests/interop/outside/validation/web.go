package main

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/netip"
	"sync"
)

const (
	challengePath = "/.well-known/acme-challenge/"
	otherPort     = 8000 // is served too, so that a request for it would be seen
)

// A webServer serves every name, with and without TLS, and records each request.
type webServer struct {
	v4       netip.Addr
	mu       sync.Mutex
	handlers map[string]http.HandlerFunc // by URL, not normalized
	requests []string
}

func startWebServer(v4, v6 netip.Addr) *webServer {
	w := &webServer{v4: v4, handlers: map[string]http.HandlerFunc{}}
	listen := func(ip netip.Addr, port uint16) net.Listener {
		return must(net.Listen("tcp", netip.AddrPortFrom(ip, port).String()))
	}
	for _, l := range []net.Listener{
		listen(v4, 80), listen(v6, 80), listen(netip.IPv6Loopback(), 80), listen(v4, otherPort),
		tls.NewListener(listen(v4, 443), selfSigned()),
	} {
		go func() { log.Fatal(http.Serve(l, w)) }()
	}
	return w
}

// selfSigned is what a site has before its first certificate: one that names
// nothing and that nobody trusts.
func selfSigned() *tls.Config {
	key, empty := newKey(), &x509.Certificate{}
	der := must(x509.CreateCertificate(rand.Reader, empty, empty, key.Public(), key))
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
}

func (w *webServer) handle(url string, h http.HandlerFunc) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.handlers[url] = h
}

// takeRequests returns the URLs that were requested since the last call.
func (w *webServer) takeRequests() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	taken := w.requests
	w.requests = nil
	return taken
}

func (w *webServer) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	scheme := "http://"
	if r.TLS != nil {
		scheme = "https://"
	}
	url := scheme + r.Host + r.RequestURI
	w.mu.Lock()
	w.requests = append(w.requests, url)
	handler, ok := w.handlers[url]
	w.mu.Unlock()
	if !ok {
		handler = http.NotFound
	}
	handler(out, r)
}

func text(body string) http.HandlerFunc {
	return func(out http.ResponseWriter, _ *http.Request) { must(fmt.Fprint(out, body)) }
}

// redirect sends the location as it is; http.Redirect would clean its path.
func redirect(location string) http.HandlerFunc {
	return func(out http.ResponseWriter, _ *http.Request) {
		out.Header().Set("Location", location)
		out.WriteHeader(http.StatusFound)
	}
}

// silent answers nothing until the client closes the connection.
func silent(_ http.ResponseWriter, r *http.Request) {
	<-r.Context().Done()
}
