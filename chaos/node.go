package main

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// A node is a cluster's machine, with something like systemd on it.
type node struct {
	name               string
	ip, balancer       netip.Addr
	api                netip.Addr // its cluster's API server, if it has one
	haproxy, apiServer *service
	machine            chan<- func()
	clock, disk        *atomic.Int64 // what tests/e2e/skew.c and disk.c there read
	mayEnd             atomic.Int32  // a fault is on that can end the process
	id                 atomic.Uint64

	sync.Mutex
	program string
	old     bool // that is the old build's
	pid     int  // 0: it does not run
	held    int  // so many faults keep it from being started
	killed  bool
}

func path(name string) string { return *folder + "/" + name }

func sharedWord(file string) *atomic.Int64 {
	f := must(os.Create(file))
	defer f.Close()
	need(f.Truncate(8))
	memory := must(syscall.Mmap(int(f.Fd()), 0, 8, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
	return (*atomic.Int64)(unsafe.Pointer(&memory[0]))
}

func (n *node) https(path string) string { return fmt.Sprintf("https://%s:8444%s", n.ip, path) }
func (n *node) plain(path string) string { return fmt.Sprintf("http://%s:8080%s", n.ip, path) }

// launch starts a program on that machine, in a process group of its own.  It ends with this one.
func launch(machine chan<- func(), log string, c *exec.Cmd) {
	out := must(os.OpenFile(path("log/"+log), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600))
	defer out.Close()
	c.Stdout, c.Stderr, c.SysProcAttr = out, out, &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	started := make(chan error)
	machine <- func() { started <- c.Start() }
	need(<-started)
}

// environment preloads those of tests/e2e.
func (n *node) environment(libraries ...string) []string {
	if onLoopback() {
		libraries = append(libraries, "relay")
	}
	preload := "LD_PRELOAD="
	for _, name := range libraries {
		preload += *build + "/tests/" + name + ".so:"
	}
	return append(os.Environ(), preload, "NO_PROXY=*", "RELAY_FROM="+n.ip.String())
}

// A service is somebody else's program, which only a fault ends.
type service struct {
	sync.Mutex
	start   func() *exec.Cmd
	running *exec.Cmd
}

func (w *world) serve(log string, command ...string) *service {
	s := &service{start: func() *exec.Cmd {
		c := exec.Command(command[0], command[1:]...)
		launch(w.around, log, c)
		return c
	}}
	s.running = s.start()
	return s
}

// kill starts it again after that time.
func (s *service) kill(span time.Duration) {
	s.Lock()
	defer s.Unlock()
	s.running.Process.Kill()
	s.running.Wait()
	time.Sleep(span)
	s.running = s.start()
}

// start gives nil while the node is held.
func (n *node) start() *exec.Cmd {
	n.Lock()
	defer n.Unlock()
	if n.held > 0 {
		return nil
	}
	c := exec.Command(n.program, "--data", path(n.name))
	c.Env = append(n.environment("skew", "disk"),
		"SKEW_FILE="+path(n.name+".clock"), "DISK_FILE="+path(n.name+".disk"), "HSM_FAULTS="+n.hsmFolder(),
		"QUORATE_TEST_DROP="+path(n.name+"/node/drop"),
		"QUORATE_TEST_DROP_OF=spiffe://quorate.test/ns/shop/sa/a") // one that a client holds
	launch(n.machine, n.name, c)
	n.pid, n.killed = c.Process.Pid, false
	return c
}

func (n *node) supervise(b *books) {
	for ; ; time.Sleep(20 * time.Millisecond) {
		c := n.start()
		if c == nil {
			continue
		}
		c.Wait()
		status := c.ProcessState.Sys().(syscall.WaitStatus)
		n.Lock()
		asked := n.killed
		n.pid = 0
		n.Unlock()
		crashed := status.Signaled() && status.Signal() != syscall.SIGKILL && status.Signal() != syscall.SIGTERM
		if crashed || n.mayEnd.Load() == 0 && (!asked || status.ExitStatus() > 0) {
			b.incident("%s ended with %v", n.name, c.ProcessState)
		}
		if !asked {
			time.Sleep(time.Second)
		}
	}
}

func (n *node) process() int {
	n.Lock()
	defer n.Unlock()
	return n.pid
}

func (n *node) signer() (child int) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", n.process()))
	fmt.Sscan(string(text), &child)
	return child
}

func signal(pid int, s syscall.Signal) {
	if pid != 0 {
		syscall.Kill(pid, s)
	}
}

// down ends the process, and none is started before up.
func (n *node) down(s syscall.Signal) error {
	n.Lock()
	n.held++
	n.killed = true
	signal(n.pid, s)
	n.Unlock()
	return within(longestPause+20*time.Second, func() error {
		if n.process() != 0 {
			return fmt.Errorf("%s does not end", n.name)
		}
		return nil
	})
}

func (n *node) up() {
	n.Lock()
	defer n.Unlock()
	n.held--
}

// excuse lets the process end by itself, until a little after the result is called.
func (n *node) excuse() func() {
	n.mayEnd.Add(1)
	return func() {
		pid := n.process()
		go func() {
			for frozen(pid) {
				time.Sleep(100 * time.Millisecond)
			}
			time.Sleep(4 * time.Second)
			n.mayEnd.Add(-1)
		}()
	}
}

func frozen(pid int) bool {
	var name, state string
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fmt.Sscan(string(text), &pid, &name, &state)
	return state == "T"
}
