package main

// Without namespaces all is on loopback, and tests/e2e/relay.c has nodes dial each other and their API
// servers through this program.  That is less than network.go gives: bytes are held up where packets
// would be lost, and who dials a dead node is accepted first, so a killed leader is waited for.

import (
	"net"
	"net/netip"
	"time"
)

// TCP's least pause before it sends again (Linux).
const resend = 200 * time.Millisecond

func (n *network) relayTo(to *node) {
	n.relay(to.ip, 7700)
	n.relay(to.ip, 7701)
	if to.api.IsValid() {
		n.relay(to.api, 6443)
	}
}

func (n *network) relay(to netip.Addr, port uint16) {
	at := netip.AddrPortFrom(address(relays+to.As4()[2], to.As4()[3]), port)
	listener := must(net.ListenTCP("tcp", net.TCPAddrFromAddrPort(at)))
	go func() {
		for {
			go n.splice(must(listener.AcceptTCP()), netip.AddrPortFrom(to, port))
		}
	}()
}

func (n *network) splice(near *net.TCPConn, to netip.AddrPort) {
	defer near.Close()
	from := near.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
	n.passage(from, to.Addr())
	far, err := net.DialTCP("tcp", &net.TCPAddr{IP: from.AsSlice()}, net.TCPAddrFromAddrPort(to))
	if err != nil {
		return
	}
	go n.pump(far, near, to.Addr(), from)
	n.pump(near, far, from, to.Addr())
}

// passage waits until a packet gets through, and gives its delay.
func (n *network) passage(from, to netip.Addr) time.Duration {
	for ; ; time.Sleep(resend) {
		if lost, delay := n.fate(from, to); !lost {
			return delay
		}
	}
}

// pump ends out when in has ended and that news got through.
func (n *network) pump(in, out net.Conn, from, to netip.Addr) {
	line := make(chan late, 256)
	go func() {
		defer close(line)
		room := make([]byte, 65536)
		for {
			size, err := in.Read(room)
			delay := n.passage(from, to)
			if err != nil {
				return
			}
			line <- late{now() + delay, append([]byte(nil), room[:size]...)}
		}
	}()
	for l := range line {
		time.Sleep(l.due - now())
		out.Write(l.packet)
	}
	out.Close()
}
