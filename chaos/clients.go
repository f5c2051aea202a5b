package main

// Everybody who wants something of the nodes meanwhile.

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	crand "crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/acme"
	"golang.org/x/crypto/ocsp"
	"golang.org/x/mod/sumdb/tlog"
)

// startClients returns what stops them.
func (w *world) startClients() func() {
	var all sync.WaitGroup
	ctx, stop := context.WithCancel(context.Background())
	w.books.Served = map[string]int{}
	// Each must work before the first fault, and after the last.
	repeat := func(what string, pause time.Duration, do func() error) {
		if err := within(time.Minute, do); err != nil {
			need(fmt.Errorf("%s: %w", what, err))
		}
		w.books.count(what)
		pause *= time.Duration(*slower)
		all.Go(func() {
			for {
				select {
				case <-ctx.Done():
					if err := within(2**patience, do); err != nil {
						w.books.incident("%s fail for good: %v", what, err)
					}
					return
				case <-time.After(pause/2 + rand.N(pause)):
					if do() == nil {
						w.books.count(what)
					}
				}
			}
		})
	}
	const ms = time.Millisecond
	var term atomic.Uint64
	for _, n := range w.nodes {
		repeat("workloads", 250*ms, w.newAgent(n, n.name).renew)
		repeat("statuses", 1000*ms, func() error { return w.watchLeader(n, &term) })
	}
	if *allowed > 0 {
		for _, n := range w.nodes {
			repeat("statements", 200*ms, func() error { return w.readStatements(n) })
			repeat("suspects revoked", 800*ms, w.prosecute)
		}
	}
	repeat("revocations", 3000*ms, w.revoke)
	repeat("blocks", 12000*ms, w.block)
	repeat("changes of policy", 12000*ms, w.changePolicy)
	repeat("changes of token keys", 12000*ms, w.changeTokenKeys)
	repeat("impostors refused", 2000*ms, w.pretend)
	repeat("ACME orders with OCSP", 1500*ms, w.acmeClient())
	for _, n := range w.nodes {
		repeat("linearizable reads", 1000*ms, func() error { return w.readAll(n) })
	}
	repeat("CRLs and bundles", 800*ms, w.readCRLs)
	repeat("tiles", 1000*ms, w.readTiles)
	repeat("pages", 3000*ms, w.readPage)
	return func() { stop(); all.Wait() }
}

func (w *world) watchLeader(n *node, term *atomic.Uint64) error {
	s, err := read[status](w, n.https("/v1/status"))
	if err == nil {
		w.books.sawVersion(n, s)
	}
	if s.Role == "leader" && s.Term > term.Load() {
		term.Store(s.Term)
		note(&w.books, &w.books.Terms, Term{n.name, now()})
	}
	return err
}

// ---- Operators ----

// newest is the last certificate that only its own revocation would end.
func (b *books) newest() string {
	b.Lock()
	defer b.Unlock()
	i := len(b.Held) - 1
	for strings.Contains(b.Held[i].Proven, "victim") || strings.Contains(b.Held[i].Proven, suspectPrefix) {
		i--
	}
	return b.Held[i].Serial
}

func (w *world) revoke() error {
	serial := w.books.newest()
	w.doomed.Store(serial)
	return w.books.write("serial "+serial, revoked, func() error { return w.revokeNow(serial) })
}

// A workload asks on while it is blocked.
func (w *world) block() error {
	a := w.newAgent(pick(w.nodes), fmt.Sprint("victim-", rand.Uint64()))
	defer a.CloseIdleConnections()
	if code, why := a.ask(); code != "0" {
		return errors.New(why)
	}
	var racing sync.WaitGroup
	racing.Go(func() {
		for range 4 {
			time.Sleep(rand.N(30 * time.Millisecond))
			a.ask()
		}
	})
	err := w.books.write("identity "+a.proven, 1, func() error { return w.revokeNow(a.proven) })
	a.ask()
	racing.Wait()
	return err
}

func (w *world) changePolicy() error {
	w.rootKey.RLock()
	defer w.rootKey.RUnlock()
	quota := 1e8 + now().Milliseconds()
	return w.books.write("policy", quota, func() error { return w.order("policy", "set", "--quota-cluster", fmt.Sprint(quota)) })
}

func (w *world) changeTokenKeys() error {
	w.rootKey.RLock()
	defer w.rootKey.RUnlock()
	cluster, number := pick(w.nodes).name, now().Milliseconds()
	return w.books.write("keys "+cluster, number, func() error { return w.setTokenKeys(cluster, number) })
}

// Nobody has a token of this account.
const coveted = "chief"

// With a token of its own making, or for another's name.
func (w *world) pretend() error {
	a := w.newAgent(pick(w.nodes), "impostor")
	defer a.CloseIdleConnections()
	if a.wants = identity(coveted); rand.N(2) == 0 {
		a.token, a.proven = token(a.home.name, newKey(), coveted), ""
	}
	if code, why := a.ask(); code != "16" && code != "7" && code != "3" {
		return errors.New(why)
	}
	return nil
}

// ---- Readers ----

type head struct {
	Index  int64
	Size   int64 `json:"tree_size"`
	Root   string
	Digest string `json:"state_digest"`
}

func (w *world) readHead(n *node) error {
	from := now()
	h, err := read[head](w, n.https("/v1/head"+linearizable))
	if err == nil {
		tree := tlog.Tree{N: h.Size}
		root, _ := hex.DecodeString(h.Root)
		copy(tree.Hash[:], root)
		w.books.saw("log", h.Index, from)
		w.books.sawTree(n, tree, h.Digest)
	}
	return err
}

func (w *world) readAll(n *node) error {
	if err := w.readHead(n); err != nil {
		return err
	}
	if rand.N(4) == 0 {
		return w.readView(n)
	}
	serial := pick([]string{w.doomed.Load().(string), w.books.newest()})
	from := now()
	r, err := read[Record](w, n.https("/v1/certs/"+serial+linearizable))
	if err == nil || err == errAbsent {
		w.books.saw("serial "+serial, r.state(), from)
	}
	return err
}

func (r Record) state() int64 {
	switch {
	case r.Index == 0: // unknown, or only in that node's journal
		return absent
	case r.revokedInLog():
		return revoked
	}
	return issued
}

func (w *world) readView(n *node) error {
	from := now()
	v, err := read[view](w, n.https("/v1/view"+linearizable))
	if err != nil {
		return err
	}
	w.books.saw("policy", v.Policy.Quota, from)
	for _, c := range v.Clusters {
		for _, key := range c.Keys {
			if number, err := strconv.ParseInt(key.Kid, 10, 64); err == nil {
				w.books.saw("keys "+c.Name, number, from)
			}
		}
	}
	return nil
}

func (b *books) sawTree(n *node, t tlog.Tree, digest string) {
	if b.isNew([2]any{t, digest}) {
		note(b, &b.Heads, Head{Tree: t, Node: n.name, Digest: digest})
	}
}

func (w *world) readCRLs() error {
	n := pick(w.nodes)
	id := n.id.Load()
	if text, err := n.publishedCRLs(); err == nil {
		w.books.sawCRLs(n, id, "publish.dir", text)
	}
	text, err := w.fetch(n.plain("/crl.pem"))
	if err != nil {
		return err
	}
	w.books.sawCRLs(n, id, "/crl.pem", text)
	text, err = w.fetch(n.plain("/bundle.pem"))
	for _, root := range blocks(text) {
		if w.books.isNew(string(root)) {
			note(&w.books, &w.books.Roots, root)
		}
	}
	return err
}

// tiles is a node's log for package tlog, which checks what it gets.
type tiles struct {
	*world
	of      *node
	kept    map[tlog.Tile][]byte
	fetched error
}

func (*tiles) Height() int                     { return 8 }
func (*tiles) SaveTiles([]tlog.Tile, [][]byte) {}
func (t *tiles) ReadTiles(wanted []tlog.Tile) (all [][]byte, err error) {
	for _, tile := range wanted {
		data := t.kept[tile]
		if data == nil {
			if data, t.fetched = t.fetch(t.of.plain(strings.Replace(tile.Path(), "tile/8", "/log/tile", 1))); t.fetched != nil {
				return nil, t.fetched
			}
		}
		all, t.kept[tile] = append(all, data), data
	}
	return all, nil
}

func (w *world) checkpoint(n *node) (tree tlog.Tree, t *tiles, err error) {
	var origin, root string
	text, err := w.fetch(n.plain("/log/checkpoint"))
	if err == nil {
		fmt.Sscan(string(text), &origin, &tree.N, &root)
		tree.Hash, err = tlog.ParseHash(root)
	}
	return tree, &tiles{world: w, of: n, kept: map[tlog.Tile][]byte{}}, err
}

func (w *world) readTiles() error {
	tree, t, err := w.checkpoint(pick(w.nodes))
	if err != nil {
		return err
	}
	w.books.sawTree(t.of, tree, "")
	if _, err = tlog.ProveRecord(tree.N, rand.N(tree.N), tlog.TileHashReader(tree, t)); err != t.fetched {
		w.books.incident("the tiles of %s: %v", t.of.name, err)
	}
	return err
}

func (w *world) readPage() error {
	n := pick(w.nodes)
	_, err := w.fetch(n.https("/"))
	events, again := w.operator.Get(n.https("/v1/events"))
	if again == nil {
		defer events.Body.Close()
		_, again = bufio.NewReader(events.Body).ReadString('\n')
	}
	return cmp.Or(err, again)
}

// ---- ACME ----

// Of http-01; 80 would need root.
const challengePort = 5002

// anyNode sends each request to another one.
type anyNode struct {
	*world
	by http.RoundTripper
}

func (a anyNode) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Host = pick(a.nodes).ip.String() + ":8444"
	return a.by.RoundTrip(r)
}

func (w *world) acmeClient() func() error {
	var kid, key string
	must(fmt.Sscanf(string(must(os.ReadFile(path("binding")))), "EAB_KID=%s\nEAB_HMAC_KEY=%s", &kid, &key))
	c := &acme.Client{Key: newKey(), DirectoryURL: "https://ca.test/acme/directory",
		HTTPClient: &http.Client{Transport: anyNode{w, transport()}}}
	must(c.Register(context.Background(), &acme.Account{ExternalAccountBinding: &acme.ExternalAccountBinding{
		KID: kid, Key: must(base64.RawURLEncoding.DecodeString(key))}}, acme.AcceptTOS))
	http.HandleFunc(c.HTTP01ChallengePath("{token}"), func(out http.ResponseWriter, r *http.Request) {
		fmt.Fprint(out, must(c.HTTP01ChallengeResponse(r.PathValue("token"))))
	})
	go http.Serve(must(net.Listen("tcp", fmt.Sprint(outside(), ":", challengePort))), nil)
	return func() error { return w.acmeOrder(c) }
}

func (w *world) acmeOrder(c *acme.Client) error {
	ctx, cancel := context.WithTimeout(context.Background(), 8*time.Second)
	defer cancel()
	order, err := c.AuthorizeOrder(ctx, acme.IPIDs(outside().String()))
	if err != nil {
		return err
	}
	name, err := c.GetAuthorization(ctx, order.AuthzURLs[0])
	if err == nil {
		_, err = c.Accept(ctx, name.Challenges[0])
	}
	if err != nil {
		return err
	}
	key, from := newKey(), now()
	chain, _, err := c.CreateOrderCert(ctx, order.FinalizeURL, must(x509.CreateCertificateRequest(
		crand.Reader, &x509.CertificateRequest{IPAddresses: []net.IP{outside().AsSlice()}}, key)), true)
	if err != nil {
		return err
	}
	w.books.hold(chain, key, outside().String(), "", from)
	return w.staple(must(x509.ParseCertificate(chain[0])), must(x509.ParseCertificate(chain[1])))
}

// A node's first answer about a certificate is as good as a linearizable read.
func (w *world) staple(leaf, issuer *x509.Certificate) error {
	n, from := pick(w.nodes), now()
	der, err := body(w.operator.Post(n.plain("/ocsp"), "application/ocsp-request", bytes.NewReader(must(ocsp.CreateRequest(leaf, issuer, nil)))))
	if err != nil {
		return err
	}
	answer, err := ocsp.ParseResponseForCert(der, leaf, issuer)
	switch err {
	case nil:
		w.books.saw("serial "+leaf.SerialNumber.Text(16), map[int]int64{ocsp.Good: issued, ocsp.Revoked: revoked}[answer.Status], from)
	case ocsp.ResponseError{Status: ocsp.TryLater}, ocsp.ResponseError{Status: ocsp.InternalError}:
	default:
		w.books.incident("OCSP of %s: %v", n.name, err)
	}
	return err
}
