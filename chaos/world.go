package main

// The trust domain, made and kept with the commands that an operator has.

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	trustDomain = "quorate.test"
	// An operator repeats a command for so long.
	persistence = longestPause + time.Minute
)

type world struct {
	network
	versions
	books    books
	nodes    []*node
	step     []planned      // the one under way
	ordinary sync.WaitGroup // its faults that are no degradations
	proxy    streamProxy
	leader   atomic.Pointer[node]
	lost     sync.Map     // id of a node -> when
	doomed   atomic.Value // the serial that was last to be revoked
	operator *http.Client
	around   chan<- func() // the machine of all that is no node
	hasty    atomic.Int32  // so many faults kill operators' commands
	// An order is void if trust changes while its root key is opened: so others wait for that.
	rootKey sync.RWMutex
}

// A refusal is a command's word that nothing was done.
type refusal struct{ error }

// With these words, a command that fails has done its main work.
var doneBut = regexp.MustCompile(`the policy is changed, but|the revocation is logged, but`)

func (w *world) quorate(args ...string) error { return w.quorateOf(*build, args...) }

func (w *world) quorateOf(buildFolder string, args ...string) error {
	_, err := w.run(buildFolder, args)
	return err
}

// run gives the command's standard output.
func (w *world) run(buildFolder string, args []string) ([]byte, error) {
	life := persistence
	if w.hasty.Load() > 0 {
		life = 5*time.Millisecond + rand.N(150*time.Millisecond)
	}
	ctx, cancel := context.WithTimeout(context.Background(), life)
	defer cancel()
	c := exec.CommandContext(ctx, buildFolder+"/bin/quorate", args...)
	var complaints bytes.Buffer
	c.Stderr = &complaints
	out, err := c.Output()
	said := slices.Concat(out, complaints.Bytes())
	log := must(os.OpenFile(path("log/commands"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600))
	defer log.Close()
	fmt.Fprintf(log, "%.1f %s: %v\n%s", now().Seconds(), args, c.ProcessState, said)
	if err == nil {
		return out, nil
	}
	err = fmt.Errorf("quorate %s: %s", args[0], bytes.TrimSpace(said))
	if c.ProcessState.ExitCode() == 1 && !doneBut.Match(said) {
		return out, refusal{err}
	}
	return out, err
}

// servers lists the nodes in any order.
func (w *world) servers() string {
	var servers []string
	for _, i := range rand.Perm(len(w.nodes)) {
		servers = append(servers, w.nodes[i].host()+":8444")
	}
	return strings.Join(servers, ",")
}

func (w *world) order(args ...string) error {
	return w.quorate(append(args, "--server", w.servers())...)
}

func (w *world) orderAsRoot(args ...string) error {
	w.rootKey.Lock()
	defer w.rootKey.Unlock()
	return w.order(append(args, "--passphrase-file", path("passphrase"))...)
}

// Who answers is not looked at here: the command does that, and the judge has the chains.
func transport(own ...tls.Certificate) *http.Transport {
	return &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true, Certificates: own},
		MaxIdleConnsPerHost: 8, TLSHandshakeTimeout: 20 * time.Second,
		DialContext: (&net.Dialer{Timeout: 2 * time.Second, LocalAddr: &net.TCPAddr{IP: outside().AsSlice()}}).DialContext}
}

var errAbsent = errors.New("not found")

func body(answer *http.Response, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	switch {
	case answer.StatusCode == http.StatusNotFound:
		err = errAbsent
	case answer.StatusCode != http.StatusOK:
		err = fmt.Errorf("%s: %s", answer.Request.URL, bytes.TrimSpace(text))
	}
	return text, err
}

func (w *world) fetch(url string) ([]byte, error) { return body(w.operator.Get(url)) }

func read[T any](w *world, url string) (v T, err error) {
	text, err := w.fetch(url)
	if err == nil {
		err = json.Unmarshal(text, &v)
	}
	return v, err
}

type status struct {
	ID, Term, Applied uint64
	Role, Version     string
	Level             int
	Offline           offlineStatus
}

type member struct {
	ID              uint64
	Cluster, Member string
	Removed         bool
}

type view struct {
	Nodes   []member
	Issuers []struct {
		KeyID string `json:"key_id"`
		Node  uint64
		Cert  []byte
	}
	CRLs []struct {
		Issuer      string
		Number      int64
		Dirty       bool
		SignedIndex int64     `json:"signed_index"`
		ThisUpdate  time.Time `json:"this_update"`
		NextUpdate  time.Time `json:"next_update"`
	}
	Clusters []struct {
		Name string
		Keys []struct{ Kid string }
	}
	Policy struct {
		Quota int64 `json:"quota_cluster_per_h"`
	}
}

const linearizable = "?consistency=linearizable"

// insist repeats a command until the members are as wanted.
func (w *world) insist(wanted func(member) bool, command func() error) error {
	var last error
	return within(persistence, func() error {
		v, err := read[view](w, pick(w.nodes).https("/v1/view"+linearizable))
		if slices.ContainsFunc(v.Nodes, wanted) {
			return nil
		}
		if err == nil {
			last = command()
		}
		return errors.Join(errors.New("the members are not as ordered"), last, err)
	})
}

func (n *node) settings(command ...string) []string {
	set := []string{"publish.dir=" + path(n.name+".published"), fmt.Sprint("raft.compact_after=", shortLog),
		fmt.Sprint("proxy.from=", address(around, 16), "/28"), fmt.Sprint("acme.http_port=", challengePort)}
	if *planFile == "" && *seed%3 == 0 {
		set = append(set, "raft.heartbeat_ms=50", "raft.election_ms=300")
	}
	if n.api.IsValid() {
		set = append(set, "kubernetes.server="+n.api.String()+":6443", "kubernetes.credentials="+path("kube/"+n.name+"/pod"))
	}
	if byName {
		set = append(set, "advertise="+n.host())
	}
	if hsmURI != "" {
		set = append(set, "issuer_key="+hsmURI)
	}
	if *restores {
		set = append(set, "seal_key.file="+n.sealKey())
	}
	if hasDenyRules() {
		set = append(set, n.denySettings()...)
	}
	for _, s := range set {
		command = append(command, "--set", s)
	}
	return append(command, "--data", path(n.name), "--listen", n.ip.String())
}

// meshKey reads the peer key from the join request in a new node's data directory.
func (n *node) meshKey() string {
	var saved struct{ Body []byte }
	var request struct {
		MeshKey string `json:"mesh_key"`
	}
	need(json.Unmarshal(must(os.ReadFile(path(n.name+"/node/join.json"))), &saved))
	need(json.Unmarshal(saved.Body, &request))
	return request.MeshKey
}

// join makes a voter of a node that is down, on an empty disk.
func (w *world) join(n *node) error {
	token := path(n.name + ".token")
	err := within(persistence, func() error {
		need(errors.Join(os.RemoveAll(token), os.RemoveAll(path(n.name))))
		if err := w.order("token", "create", "--cluster", n.name, "--out", token); err != nil {
			return err
		}
		return w.setUp(n, "join", "--token-file", token, "--no-wait")
	})
	if err != nil {
		return err
	}
	key := n.meshKey() // a join that was killed may have left another request waiting
	n.up()
	return w.insist(func(m member) bool {
		if m.Cluster != n.name || m.Removed {
			return false
		}
		n.id.Store(m.ID)
		return true
	}, func() error { return w.orderAsRoot("issuer", "approve", n.name, "--mesh-key", key) })
}

func (w *world) replace(n *node) error {
	id := n.id.Load()
	w.lost.Store(id, time.Now())
	note(&w.books, &w.books.LostNodes, id)
	need(os.RemoveAll(path(n.name + ".published/ca-crl.pem"))) // its successor may lack an offline CRL
	if *size == 2 {
		if err := w.recoverWithout(n); err != nil {
			return err
		}
	}
	err := w.insist(func(m member) bool { return m.ID == id && m.Removed },
		func() error { return w.order("member", "remove", fmt.Sprint(id)) })
	if err != nil {
		return err
	}
	return w.join(n)
}

// well waits until every node is ready, votes, and has all that any had before.
func (w *world) well(limit time.Duration) error {
	var most uint64
	end := now() + limit
	for _, n := range slices.Concat(w.nodes, w.nodes) {
		err := within(end-now(), func() error {
			if _, err := w.fetch("http://" + n.ip.String() + ":9090/readyz"); err != nil {
				return err
			}
			s, err := read[status](w, n.https("/v1/status"))
			if err == nil && (s.Applied < most || s.Role != "leader" && s.Role != "follower") {
				err = fmt.Errorf("a %s at %d of %d", s.Role, s.Applied, most)
			}
			if o := s.Offline; err == nil && (o.Since != nil || o.Journaled+o.Revocations > 0) {
				err = fmt.Errorf("offline since %v, with %d records to merge", o.Since, o.Journaled+o.Revocations)
			}
			if most = max(most, s.Applied); s.Role == "leader" {
				w.leader.Store(n)
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", n.name, err)
		}
	}
	return nil
}

// balance runs deploy/haproxy.cfg for that node's cluster.
func (w *world) balance(own *node) {
	text, _, _ := strings.Cut(string(must(os.ReadFile("deploy/haproxy.cfg"))), "    server east")
	text = strings.Replace(text, "bind :", "bind "+own.balancer.String()+":", 1)
	text = strings.Replace(text, "maxconn 4000", "maxconn 400", 1)
	text += fmt.Sprintf("source %s\nserver own %s:8443\n", own.balancer, own.ip)
	for _, n := range w.nodes {
		if n != own {
			text += fmt.Sprintf("server %s %s:8443 backup\n", n.name, n.ip)
		}
	}
	need(os.WriteFile(path(own.name+".cfg"), []byte(text), 0o600))
	addOutside(own.balancer)
	own.haproxy = w.serve("haproxy", "haproxy", "-db", "-f", path(own.name+".cfg"))
}

func (w *world) addMachine(i byte) *node {
	n := &node{name: string('a' + i), held: 1,
		ip: address(among, 1+i), balancer: address(around, 17+i)}
	if int(i) < *clusters {
		n.api = address(around, 201+i)
		n.apiServer = w.serve("api-"+n.name, strings.Split(strings.TrimSuffix(
			string(must(os.ReadFile(path("kube/"+n.name+"/command")))), "\x00"), "\x00")...)
		need(within(2*time.Minute, n.apiReady))
	}
	if onLoopback() {
		w.relayTo(n)
	}
	w.install(n, begin.mixed() && begin.old[i])
	if *lossy && int(i) == *size-1 {
		n.program += "-planted"
	}
	n.machine, n.clock, n.disk = w.machine(n.ip), sharedWord(path(n.name+".clock")), sharedWord(path(n.name+".disk"))
	w.nodes = append(w.nodes, n)
	w.books.Clusters = append(w.books.Clusters, n.name)
	go n.supervise(&w.books)
	return n
}

func newWorld() *world {
	w := &world{}
	w.oldFolder, w.books.Mixed = findOldBuild(), begin.mixed()
	w.books.Began, w.books.Window = began.Round(0), *allowed
	w.around = w.machine(outside())
	if byName {
		w.serveNames()
	}
	if hasDenyRules() {
		w.servePolicies()
	}
	first := w.addMachine(0)
	need(w.setUp(first, "init", "--trust-domain", trustDomain, "--cluster", first.name, "--admin", path("admin"),
		"--settle", "0", "--passphrase-file", path("passphrase"), "--cheap-sealing"))
	w.operator = &http.Client{Timeout: 4 * time.Second,
		Transport: transport(must(tls.LoadX509KeyPair(path("admin/operator.pem"), path("admin/operator.key"))))}
	first.id.Store(1)
	first.up()
	w.leader.Store(first)
	for i := 1; i < *size; i++ {
		need(w.join(w.addMachine(byte(i))))
	}
	need(w.well(time.Minute))
	for _, n := range w.nodes {
		need(within(time.Minute, func() error { return w.setTokenKeys(n.name, 0) }))
		w.balance(n)
	}
	need(within(time.Minute, func() error {
		return errors.Join(os.RemoveAll(path("binding")),
			w.order("profile", "set", "web", "--door", "acme", "--ip", outside().String(), "--ocsp", first.plain("")),
			w.order("profile", "admit", "web", "all", "--new-binding", path("binding")))
	}))
	if *allowed > 0 {
		need(within(time.Minute, func() error {
			return w.order("policy", "set", "--offline-window", fmt.Sprintf("%.0fs", allowed.Seconds()))
		}))
	}
	if *restores {
		need(within(time.Minute, func() error { return w.order("policy", "set", "--key-copies", "yes") }))
		need(within(time.Minute, w.allRestorable))
	}
	need(w.well(time.Minute))
	return w
}

// dropRecord has tests/e2e/planted.c do that.
func (w *world) dropRecord() error {
	mark := path(w.nodes[len(w.nodes)-1].name + "/node/drop")
	need(os.WriteFile(mark, nil, 0o600))
	return within(time.Minute, func() error {
		if _, err := os.Stat(mark); err == nil {
			return errors.New("no record is dropped")
		}
		return nil
	})
}
