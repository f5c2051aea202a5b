package main

// Each node has a network namespace with one TUN device, and this program carries
// the packets between them.  So what a fault does to a link, TCP itself meets.
// Where there are no namespaces, relay.go stands in.

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// The third number of an address.
const (
	around = iota // clients, balancers, API servers
	among         // nodes
	relays        // plus one of those: on loopback, what stands before that address
)

// Its first two numbers are those of every address.
var base netip.Addr

func onLoopback() bool { return base.IsLoopback() }

func address(third, last byte) netip.Addr {
	a := base.As4()
	return netip.AddrFrom4([4]byte{a[0], a[1], third, last})
}

// Where clients are.
func outside() netip.Addr { return address(around, 1) }

// addOutside gives the clients' namespace one more address.
func addOutside(a netip.Addr) {
	if !onLoopback() {
		need(exec.Command("ip", "address", "add", a.String(), "dev", "lo").Run())
	}
}

// An obstacle says what becomes of a packet.
type obstacle func(from, to netip.Addr) (lost bool, delay time.Duration)

type late struct {
	due    time.Duration
	packet []byte
}

type network struct {
	devices   sync.Map // netip.Addr -> *os.File
	obstacles sync.Map // *obstacle
	dnsFaults sync.Map // *dnsFault
	gateways  gateways
	largest   atomic.Int64 // a longer packet between nodes is lost; 0: none is
}

// attach gives the calling thread's namespace its device.
func (n *network) attach(own netip.Addr) {
	fd := must(unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0))
	request := must(unix.NewIfreq("wire"))
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	need(unix.IoctlIfreq(fd, unix.TUNSETIFF, request))
	need(exec.Command("sh", "-ec", fmt.Sprintf(
		"ip link set lo up; ip address add %s/16 dev wire; ip link set wire mtu 9000 up", own)).Run())
	device := os.NewFile(uintptr(fd), "wire")
	n.devices.Store(own, device)
	go n.carry(device)
}

// machine makes a namespace, or for outside() takes this one.  What is sent to the result runs in it, on a
// thread that never ends.
func (n *network) machine(own netip.Addr) chan<- func() {
	work := make(chan func())
	go func() {
		runtime.LockOSThread()
		if !onLoopback() {
			if own != outside() {
				need(unix.Unshare(unix.CLONE_NEWNET))
			}
			n.attach(own)
		}
		for do := range work {
			do()
		}
	}()
	work <- func() {} // its device is there
	return work
}

func (n *network) fate(from, to netip.Addr) (lost bool, delay time.Duration) {
	for o := range n.obstacles.Range {
		l, d := (*o.(*obstacle))(from, to)
		lost, delay = lost || l, delay+d
	}
	return lost, delay
}

func (n *network) isTooLong(from, to netip.Addr, length int) bool {
	largest := int(n.largest.Load())
	return largest != 0 && length > largest && isNode(from) && isNode(to)
}

func (n *network) carry(device *os.File) {
	lines := map[netip.Addr]chan late{}
	room := make([]byte, 65536)
	for {
		packet := room[:must(device.Read(room))]
		from := netip.AddrFrom4([4]byte(packet[12:]))
		if packet[0]>>4 != 4 || !n.gateways.pass(packet) {
			continue
		}
		to := netip.AddrFrom4([4]byte(packet[16:]))
		switch lost, delay := n.fate(from, to); {
		case lost || n.isTooLong(from, to, len(packet)):
		case delay == 0:
			n.deliver(to, packet)
		default:
			if lines[to] == nil {
				lines[to] = make(chan late, 1<<14)
				go n.deliverLate(to, lines[to])
			}
			lines[to] <- late{now() + delay, append([]byte(nil), packet...)}
		}
	}
}

func (n *network) deliver(to netip.Addr, packet []byte) {
	if !isNode(to) {
		to = outside()
	}
	if device, ok := n.devices.Load(to); ok {
		device.(*os.File).Write(packet)
	}
}

func (n *network) deliverLate(to netip.Addr, line chan late) {
	for l := range line {
		time.Sleep(l.due - now())
		n.deliver(to, l.packet)
	}
}

func isNode(a netip.Addr) bool { return a.As4()[2] == among }

func (n *network) hinder(span time.Duration, o obstacle) {
	n.obstacles.Store(&o, nil)
	time.Sleep(span)
	n.obstacles.Delete(&o)
}

// cut loses those packets between nodes.
func (n *network) cut(span time.Duration, lost func(from, to netip.Addr) bool) {
	n.hinder(span, func(from, to netip.Addr) (bool, time.Duration) {
		return isNode(from) && isNode(to) && lost(from, to), 0
	})
}

// longLinks makes all links between nodes long and lossy.
func longLinks(roundTrip time.Duration, loss float64) obstacle {
	return func(from, to netip.Addr) (bool, time.Duration) {
		if !isNode(from) || !isNode(to) {
			return false, 0
		}
		return rand.Float64() < loss, roundTrip / 2
	}
}
