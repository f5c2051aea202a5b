package main

// The verdict under faults of the environment.  Outside probes say what is true, and two rules
// compare the verdict with that.  Add a row to `environment` for each new fault.

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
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

// askAll asks each node that runs, with a few pods at once.
func (w *world) askAll() (err error) {
	var all sync.WaitGroup
	var lock sync.Mutex
	for _, n := range w.nodes {
		for i := 0; i < 3 && n.process() != 0; i++ {
			all.Go(func() {
				one := w.askAnew(n)
				lock.Lock()
				defer lock.Unlock()
				err = cmp.Or(err, one)
			})
		}
	}
	all.Wait()
	return err
}

// healthyNodes counts those that say so.
func (w *world) healthyNodes() (count int) {
	for _, n := range w.nodes {
		s, err := read[struct{ Health struct{ State string } }](w, n.https("/v1/status"))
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
	if within(noticeWithin, func() error {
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
	for _, f := range environment {
		end := f.begin(w, w.nodes[len(w.nodes)-1])
		report(f.name+" is noticed and named", w.isNoticed(f))
		end()
		report("the trust domain is healthy after "+f.name, w.isOver())
	}
	return status
}
