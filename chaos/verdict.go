package main

// The verdict under faults of the environment.  Outside probes say what is true, and two rules
// compare the verdict with that.  Add a row to `environment` for each new fault.

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	noticeWithin  = 30 * time.Second // from a probe's first failure
	recoverWithin = 60 * time.Second // from the end of the fault
)

type nodeVerdict struct {
	Health    struct{ State, Summary string }
	Alarms    []string
	DenyRules struct{ Held []any } `json:"deny_rules"`
	Members   []struct {
		State    string
		Promises map[string]struct{ Kept, Cause string }
	}
}

// isSound allows for what the loss of a node really leaves behind: a deny rule that outlasts its
// block, and revoked certificates that no CRL can list.
func (v nodeVerdict) isSound() bool {
	isOther := func(alarm string) bool { return !strings.Contains(alarm, "its node was removed") }
	for _, m := range v.Members {
		for _, p := range m.Promises {
			if m.State == "voter" && p.Kept != "yes" && isOther(p.Cause) {
				return false
			}
		}
	}
	return v.Health.State == "healthy" ||
		len(v.DenyRules.Held)+len(v.Alarms) > 0 && !slices.ContainsFunc(v.Alarms, isOther)
}

type environmentFault struct {
	name  string
	layer string                          // what the first three lines of `quorate status` must match
	begin func(w *world, at *node) func() // the result ends it
}

var environment = []environmentFault{
	{"disk-crawling", `\bdisk\b`, withDisk(diskCrawling)},
	{"disk-frozen", `\bdisk\b`, withDisk(diskFrozen)},
	{"disk-read-only-offline", `Read-only file system`, alone(withDisk(diskReadOnly))},
	{"descriptors", `(?s)Too many open files.*limit on open files`, withoutDescriptors},
	{"signer-stopped", `\bsigner\b`, withSignerStopped},
	{"packet-size", `\bMTU\b`, withSmallPackets},
	{"cpu", `short of CPU`, withoutCPU},
	{"crl-port", `port 8080.*firewall`, withPortClosed(8080)},
	{"api-port", `port 8444.*firewall`, withPortClosed(8444)},
}

// No outside probe fails under these yet.
var latent = []environmentFault{
	{"memory", `(?s)Cannot allocate memory.*limit on`, withoutMemory},
}

// These need -kube.
var kubernetes = []environmentFault{
	{"permissions", `Kubernetes permissions`, withoutPermissions},
	{"api-server-frozen", `API server`, withAPIServerFrozen},
}

func withDisk(how int64) func(*world, *node) func() {
	return func(_ *world, at *node) func() {
		excused := at.excuse()
		at.disk.Or(how)
		return func() { at.disk.And(^how); excused() }
	}
}

// alone first takes the other nodes down, and waits until that one issues offline.
func alone(begin func(*world, *node) func()) func(*world, *node) func() {
	return func(w *world, at *node) func() {
		for _, n := range w.nodes {
			if n != at {
				need(n.down(syscall.SIGKILL))
			}
		}
		need(within(time.Minute, func() error { return w.askAnew(at) }))
		end := begin(w, at)
		return func() {
			end()
			for _, n := range w.nodes {
				if n != at {
					n.up()
				}
			}
		}
	}
}

// The connections to its peers stay, as when clients have used up the descriptors.
func withoutDescriptors(_ *world, at *node) func() {
	var had unix.Rlimit
	pid, excused := at.process(), at.excuse()
	need(unix.Prlimit(pid, unix.RLIMIT_NOFILE, nil, &had))
	need(unix.Prlimit(pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 16, Max: had.Max}, nil))
	return func() { _ = unix.Prlimit(pid, unix.RLIMIT_NOFILE, &had, nil); excused() }
}

func withSignerStopped(_ *world, at *node) func() {
	pid, excused := at.signer(), at.excuse()
	signal(pid, syscall.SIGSTOP)
	return func() { signal(pid, syscall.SIGCONT); excused() }
}

func withSmallPackets(w *world, _ *node) func() {
	if onLoopback() {
		need(errors.New("packet sizes need network namespaces"))
	}
	w.largest.Store(1000)
	return func() { w.largest.Store(0) }
}

// As under a tight CPU quota.
func withoutCPU(_ *world, at *node) func() {
	pid, excused := at.process(), at.excuse()
	over, ended := make(chan bool), make(chan bool)
	go func() {
		defer close(ended)
		for stopped := true; stopped; time.Sleep(10 * time.Millisecond) {
			signal(pid, syscall.SIGSTOP)
			select {
			case <-time.After(1500 * time.Millisecond):
			case <-over:
				stopped = false
			}
			signal(pid, syscall.SIGCONT)
		}
	}()
	return func() { close(over); <-ended; excused() }
}

// It gets a little more than it has.  With none, it would end at its next allocation.
func withoutMemory(_ *world, at *node) func() {
	var had unix.Rlimit
	var kib uint64
	pid, excused := at.process(), at.excuse()
	_, used, _ := strings.Cut(string(must(os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)))), "VmData:")
	must(fmt.Sscan(used, &kib))
	need(unix.Prlimit(pid, unix.RLIMIT_DATA, nil, &had))
	need(unix.Prlimit(pid, unix.RLIMIT_DATA, &unix.Rlimit{Cur: (kib + 4096) << 10, Max: had.Max}, nil))
	return func() { _ = unix.Prlimit(pid, unix.RLIMIT_DATA, &had, nil); excused() }
}

// The rule for local addresses moves behind the new one.
func withPortClosed(port int) func(*world, *node) func() {
	rules := func(at *node, first, second, third string) {
		done := make(chan error)
		script := fmt.Sprintf("ip rule %s; ip rule %s; ip rule %s", first, second, third)
		at.machine <- func() { done <- exec.Command("sh", "-ec", script).Run() }
		need(<-done)
	}
	return func(_ *world, at *node) func() {
		rules(at, "add pref 2 lookup local", fmt.Sprint("add pref 1 prohibit ipproto tcp dport ", port), "del pref 0")
		return func() { rules(at, "add pref 0 lookup local", "del pref 1", "del pref 2") }
	}
}

func (n *node) kubectl(input []byte, words ...string) ([]byte, error) {
	c := exec.Command("kubectl", append([]string{"--context", n.name}, words...)...)
	c.Stdin = bytes.NewReader(input)
	return c.Output()
}

func withoutPermissions(_ *world, at *node) func() {
	const which = "--field-selector=metadata.name=quorate"
	had := must(at.kubectl(nil, "get", "clusterrolebindings", which, "-o", "json"))
	must(at.kubectl(had, "delete", "-f", "-"))
	return func() { must(at.kubectl(had, "create", "-f", "-")) }
}

func withAPIServerFrozen(_ *world, at *node) func() {
	pid := at.apiServer.running.Process.Pid
	signal(pid, syscall.SIGSTOP)
	return func() { signal(pid, syscall.SIGCONT) }
}

// refillsCRLs deletes a ConfigMap, which its node must write again.
func (n *node) refillsCRLs() error {
	if _, err := n.kubectl(nil, "delete", "configmap", "istio-ca-crl", "--ignore-not-found", "--request-timeout=3s"); err != nil {
		return fmt.Errorf("the API server of %s: %w", n.name, err)
	}
	return within(3*time.Second, func() error {
		_, err := n.askAPI("/api/v1/namespaces/default/configmaps/istio-ca-crl")
		return err
	})
}

// probes are what operators, verifiers and new pods need of that node.
func (w *world) probes(n *node) []func() error {
	get := func(url string) func() error {
		return func() error {
			c := &http.Client{Timeout: 3 * time.Second, Transport: w.operator.Transport}
			_, err := body(c.Get(url))
			return err
		}
	}
	pod := func() error { return w.askAnew(n) }
	all := []func() error{pod, pod, pod, get(n.plain("/crl.pem")), get(n.https("/v1/status"))}
	if n.apiServer != nil {
		all = append(all, n.refillsCRLs)
	}
	return all
}

// askAnew is a new pod: it has a new connection, and no retry.
func (w *world) askAnew(n *node) error {
	a := w.newAgent(n, "probe")
	defer a.CloseIdleConnections()
	a.server, a.Timeout = n.ip, 3*time.Second
	if code, why := a.ask(); code != "0" {
		return fmt.Errorf("%s: %s", n.name, why)
	}
	return nil
}

// askAll tries all probes of each node that runs, at once.
func (w *world) askAll() (err error) {
	var all sync.WaitGroup
	var lock sync.Mutex
	for _, n := range w.nodes {
		if n.process() == 0 {
			continue
		}
		for _, probe := range w.probes(n) {
			all.Go(func() {
				one := probe()
				lock.Lock()
				defer lock.Unlock()
				err = cmp.Or(err, one)
			})
		}
	}
	all.Wait()
	return err
}

// falseAlarm is the second rule for a run of random faults.  Nodes of 1.0 give no verdict.
func (w *world) falseAlarm() error {
	return within(recoverWithin, func() error {
		for _, n := range w.nodes {
			s, err := read[nodeVerdict](w, n.https("/v1/status"))
			if err != nil || !n.isOld() && !s.isSound() {
				return cmp.Or(err, fmt.Errorf("%s says: %s %q", n.name, s.Health.Summary, s.Alarms))
			}
		}
		return nil
	})
}

// healthyNodes counts those that say so.
func (w *world) healthyNodes() (count int) {
	for _, n := range w.nodes {
		s, err := read[nodeVerdict](w, n.https("/v1/status"))
		if err == nil && s.Health.State == "healthy" {
			count++
		}
	}
	return count
}

func (w *world) firstLines() string {
	out, err := w.run(*build, []string{"status"})
	if err != nil {
		return err.Error()
	}
	lines := strings.SplitAfter(string(out), "\n")
	return strings.Join(lines[:min(3, len(lines))], "")
}

// isNoticed is the first rule.
func (w *world) isNoticed(f environmentFault) error {
	isLatent := slices.ContainsFunc(latent, func(l environmentFault) bool { return l.name == f.name })
	if !isLatent && within(noticeWithin, func() error {
		if w.askAll() == nil {
			return errors.New("all probes pass")
		}
		return nil
	}) != nil {
		need(fmt.Errorf("no probe fails under %s", f.name))
	}
	failed := now()
	return within(noticeWithin, func() error {
		_ = w.askAll() // the pods go on asking
		lines := w.firstLines()
		if w.healthyNodes() > 0 {
			return errors.New("a node says healthy")
		}
		if !regexp.MustCompile(f.layer).MatchString(lines) {
			return fmt.Errorf("status does not name the layer:\n%s", lines)
		}
		say("%s is named after %.0f s: %s", f.name, (now() - failed).Seconds(), lines)
		return nil
	})
}

// isOver is the second rule.
func (w *world) isOver() error {
	return within(recoverWithin, func() error {
		if err := w.askAll(); err != nil {
			return err
		}
		if w.healthyNodes() < len(w.nodes) {
			return fmt.Errorf("not every node says healthy:\n%s", w.firstLines())
		}
		return nil
	})
}

// judgeVerdicts gives the exit status.
func (w *world) judgeVerdicts() (status int) {
	report := func(claim string, err error) {
		if err != nil {
			fmt.Printf("not ok %s\n# %s\n", claim, strings.ReplaceAll(err.Error(), "\n", "\n# "))
			status = 1
		} else {
			fmt.Println("ok", claim)
		}
	}
	report("a sound trust domain is healthy", w.isOver())
	rows := slices.Concat(environment, latent)
	if *clusters > 0 {
		rows = kubernetes
	}
	for _, f := range rows {
		end := f.begin(w, w.nodes[len(w.nodes)-1])
		report(f.name+" is noticed and named", w.isNoticed(f))
		end()
		report("the trust domain is healthy after "+f.name, w.isOver())
	}
	return status
}
