package main

// Workloads: Istio's one call, and the rules by which its agent repeats it.

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	crand "crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"encoding/pem"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"
)

var base64url = base64.RawURLEncoding.EncodeToString

func newKey() *ecdsa.PrivateKey { return must(ecdsa.GenerateKey(elliptic.P256(), crand.Reader)) }

func tokenKey(name string) *ecdsa.PrivateKey {
	scalar := sha256.Sum256([]byte(name))
	return must(ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar[:]))
}

func jwk(kid string, key *ecdsa.PrivateKey) string {
	point := must(key.PublicKey.Bytes())
	return fmt.Sprintf(`{"kty":"EC","alg":"ES256","crv":"P-256","kid":%q,"x":%q,"y":%q}`, kid, base64url(point[1:33]), base64url(point[33:]))
}

// A cluster keeps its first key, and has another one of that number.
func (w *world) setTokenKeys(cluster string, number int64) error {
	text := fmt.Sprintf(`{"keys":[%s,%s]}`, jwk(cluster, tokenKey(cluster)), jwk(fmt.Sprint(number), newKey()))
	need(os.WriteFile(path("jwks"), []byte(text), 0o600))
	return w.order("cluster", "set-jwks", cluster, "--jwks", path("jwks"))
}

func token(kid string, key *ecdsa.PrivateKey, account string) string {
	text := base64url(fmt.Appendf(nil, `{"alg":"ES256","kid":%q}`, kid)) + "." + base64url(fmt.Appendf(nil,
		`{"sub":"system:serviceaccount:%[3]s:%[1]s","aud":["istio-ca"],"exp":%[2]d,"kubernetes.io":{"namespace":%[3]q,
		"serviceaccount":{"name":%[1]q,"uid":%[1]q},"pod":{"name":%[1]q,"uid":%[1]q}}}`, account, time.Now().Unix()+43200, namespace(account)))
	sum := sha256.Sum256([]byte(text))
	r, s, err := ecdsa.Sign(crand.Reader, key, sum[:])
	need(err)
	return text + "." + base64url(append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...))
}

func namespace(account string) string {
	if strings.HasPrefix(account, suspectPrefix) {
		return account
	}
	return "shop"
}

func identity(account string) string {
	return "spiffe://" + trustDomain + "/ns/" + namespace(account) + "/sa/" + account
}

type agent struct {
	*http.Client
	books                *books
	home                 *node
	token, proven, wants string
	renewed              int
	server               netip.Addr
	parent               string // the serial of the certificate that it shows in place of a token
	last                 *tls.Certificate
}

func (w *world) newAgent(home *node, account string) *agent {
	t := transport()
	t.ForceAttemptHTTP2 = true
	return &agent{Client: &http.Client{Transport: t, Timeout: 30 * time.Second}, books: &w.books, home: home, server: home.balancer,
		token: token(home.name, tokenKey(home.name), account), proven: identity(account), wants: identity(account)}
}

func blocks(text []byte) (all [][]byte) {
	for {
		block, rest := pem.Decode(text[max(0, bytes.Index(text, []byte("-----BEGIN"))):])
		if block == nil {
			return all
		}
		all, text = append(all, block.Bytes), rest
	}
}

func (b *books) hold(chain [][]byte, key *ecdsa.PrivateKey, proven, parent string, from time.Duration) (usable *tls.Certificate) {
	h := Held{Proven: proven, Parent: parent, Key: must(x509.MarshalPKIXPublicKey(key.Public())), From: from, Until: now()}
	if len(chain) >= 2 {
		h.Leaf, h.Issuer = chain[0], chain[1]
	}
	if leaf, err := x509.ParseCertificate(h.Leaf); err == nil {
		h.Serial = leaf.SerialNumber.Text(16)
		usable = &tls.Certificate{Certificate: chain[:2], PrivateKey: key, Leaf: leaf}
	}
	note(b, &b.Held, h)
	return usable
}

// ask gives gRPC's status.
func (a *agent) ask() (code, why string) {
	key := newKey()
	csr := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: must(x509.CreateCertificateRequest(
		crand.Reader, &x509.CertificateRequest{URIs: []*url.URL{must(url.Parse(a.wants))}}, key))})
	message := append(binary.AppendUvarint([]byte{1<<3 | 2}, uint64(len(csr))), csr...)
	r := must(http.NewRequest("POST", "https://"+a.server.String()+":8443/istio.v1.auth.IstioCertificateService/CreateCertificate",
		bytes.NewReader(append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...))))
	r.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}
	if a.token != "" {
		r.Header.Set("Authorization", "Bearer "+a.token)
	}
	from := now()
	answer, err := a.Do(r)
	text, err := body(answer, err)
	if err != nil {
		return "14", "the connection failed"
	}
	field := func(name string) string { return answer.Header.Get(name) + answer.Trailer.Get(name) }
	if code = field("Grpc-Status"); code == "0" {
		a.last = a.books.hold(blocks(text), key, a.proven, a.parent, from)
	}
	why, _ = url.PathUnescape(field("Grpc-Message"))
	return code, why
}

// CANCELLED, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, ABORTED, INTERNAL, UNAVAILABLE:
// Istio's pkg/security/retry.go.
var repeated = []string{"1", "4", "8", "10", "13", "14"}

// renew makes five attempts, and then a new connection.  Every fourth time it stands for a new pod, with a new one too.
func (a *agent) renew() error {
	r := Request{Cluster: a.home.name, From: now(), Failed: true}
	for attempt := 0; attempt < 5 && r.Failed; attempt++ {
		time.Sleep(time.Duration(float64(100*time.Millisecond*(1<<attempt>>1)) * (0.9 + rand.Float64()/5)))
		code, why := a.ask()
		if r.Failed, r.Why = code != "0", cmp.Or(r.Why, why); r.Failed && !slices.Contains(repeated, code) {
			a.books.incident("a workload of %s is refused for good: %s, %s", a.home.name, code, why)
			break
		}
	}
	r.Until = now()
	note(a.books, &a.books.Requests, r)
	if a.renewed++; r.Failed || a.renewed%4 == 0 {
		a.CloseIdleConnections()
	}
	if r.Failed {
		return fmt.Errorf("%s", r.Why)
	}
	return nil
}
