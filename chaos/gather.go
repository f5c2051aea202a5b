package main

// What the nodes have when the clients have gone.

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"
)

func (w *world) gather() {
	b := &w.books
	w.operator.Timeout = time.Minute
	b.Finals = make([]Final, *size)
	if *allowed > 0 {
		w.well(*patience) // the last clients may have met an offline node
		within(*patience, b.awaitRules)
	}
	// What still differs afterwards is for the judge.
	within(*patience, w.settle)
	for i, n := range w.nodes {
		if err := cmp.Or(w.readLog(n, &b.Finals[i]), within(*patience, func() error { return w.readView(n) })); err != nil {
			b.incident("%s does not show its state: %v", n.name, err)
		}
		b.sawCRLs(n, n.id.Load(), "/crl.pem", b.Finals[i].CRLs)
		w.readEvents(n)
		w.readStatements(n)
	}
	for i, s := range b.Statements { // a view shows a lost node's last CRL as its heir's
		b.Statements[i].Node = b.signerAt(s.Node, s.Index)
	}
	if err := cmp.Or(w.readIssuers(), within(*patience, w.proveHeads)); err != nil {
		b.incident("the log is not shown: %v", err)
	}
	if *allowed > 0 {
		if err := w.audit(); err != nil {
			b.incident("the log does not verify: %v", err)
		}
	}
}

func (w *world) audit() error {
	saved := path("log.snapshot")
	err := within(*patience, func() error { return cmp.Or(os.RemoveAll(saved), w.order("snapshot", "save", saved)) })
	if err != nil {
		return err
	}
	said, err := w.run(*build, []string{"log", "verify", "--all", saved, "--root", path("admin/root.pem"), "-o", "json"})
	return cmp.Or(err, json.Unmarshal(said, &struct{ Offline *Audit }{&w.books.Audit}))
}

func (w *world) settle() error {
	var due error
	for i, n := range w.nodes {
		v, _ := read[view](w, n.https("/v1/view"+linearizable))
		h, err := read[head](w, n.https("/v1/head"))
		crls, _ := w.fetch(n.plain("/crl.pem"))
		file, _ := n.publishedCRLs()
		f := Final{Node: n.name, Head: fmt.Sprint(h, err), CRLs: crls, Published: map[string]string{"publish.dir": string(file)}}
		s, silent := read[status](w, n.https("/v1/status"))
		if due = cmp.Or(due, silent); silent == nil {
			f.Version, f.Level = s.Version, s.level()
		}
		if n.api.IsValid() {
			f.Published["its ConfigMap"] = configMap(n)
		}
		w.books.Finals[i] = f
		due = cmp.Or(due, w.readIssuers())
		for _, c := range v.CRLs {
			if c.Dirty && w.books.Issuers[c.Issuer].Lost.IsZero() {
				due = errors.New("a CRL is due")
			}
		}
	}
	allEqual(&w.books.Evidence, func(format string, a ...any) { due = fmt.Errorf(format, a...) })
	return due
}

// askAPI asks its cluster's API server, as the admin.
func (n *node) askAPI(what string) ([]byte, error) {
	keys := path("kube/" + n.name + "/admin")
	admin := &http.Client{Timeout: 10 * time.Second, Transport: transport(must(tls.LoadX509KeyPair(keys+".crt", keys+".key")))}
	defer admin.CloseIdleConnections()
	return body(admin.Get("https://" + n.api.String() + ":6443" + what))
}

func (n *node) apiReady() error {
	_, err := n.askAPI("/readyz")
	return err
}

func configMap(n *node) string {
	var m struct{ Data map[string]string }
	text, _ := n.askAPI("/api/v1/namespaces/default/configmaps/istio-ca-crl")
	json.Unmarshal(text, &m)
	return m.Data["ca-crl.pem"]
}

func (w *world) readLog(n *node, f *Final) error {
	for after := new(int64); after != nil; {
		page, err := read[struct {
			Certs []Record
			Next  *int64
		}](w, n.https(fmt.Sprint("/v1/certs?limit=1000&after=", *after)))
		if err != nil {
			return err
		}
		f.Log, after = append(f.Log, page.Certs...), page.Next
	}
	f.Rebuilt = map[string][]byte{}
	for range 200 {
		serial := pick(w.books.Held).Serial
		one, _ := read[struct{ PEM string }](w, n.https("/v1/certs/"+serial))
		f.Rebuilt[serial] = slices.Concat(blocks([]byte(one.PEM))...)
	}
	return nil
}

func (w *world) readIssuers() error {
	v, err := read[view](w, w.nodes[0].https("/v1/view"))
	w.books.Issuers = map[string]Issuer{}
	for _, is := range v.Issuers {
		lost, _ := w.lost.LoadOrStore(is.Node, time.Time{})
		w.books.Issuers[is.KeyID] = Issuer{is.Cert, lost.(time.Time)}
	}
	return err
}

func (w *world) proveHeads() error {
	_, marked := body(w.operator.Post(w.nodes[0].https("/v1/mark"), "application/json", strings.NewReader(`{"number":"1"}`)))
	tree, t, err := w.checkpoint(w.nodes[0])
	w.books.Tree = tree
	for i := 0; err == nil && i < len(w.books.Heads); i++ {
		h := &w.books.Heads[i]
		h.Proof, err = tlog.ProveTree(tree.N, h.N, tlog.TileHashReader(tree, t))
	}
	if err != nil {
		return errors.Join(marked, err)
	}
	return nil
}

// No fault that is tried here explains one of these.
var alarming = regexp.MustCompile(`(?m)^\S+ +error +\S+ +(apply_held|diverged|level_unsupported|state_damaged|log_damaged|signer_broken_message|signer_refused_entry|journal_lost|late_revocation_refused).*`)

func (w *world) readEvents(n *node) {
	text := string(must(os.ReadFile(path("log/" + n.name))))
	for range strings.Count(text, " snapshot_sent ") {
		w.books.count("snapshots sent")
	}
	for _, line := range alarming.FindAllString(text, -1) {
		if !strings.Contains(line, "the signer process") {
			w.books.incident("%s said: %s", n.name, line)
		}
	}
}
