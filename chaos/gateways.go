package main

// For its peers, a node's name leads to a gateway: a layer 4 load balancer that translates addresses
// and tracks connections.  It silently drops the packets of a connection that it does not know.

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// A gateway's address is its node's, with this or a higher third number.
	firstGateway = 128
	peerPort     = 7700
	greetingSize = 8
	tcpSYN       = 0x02
	tcpACK       = 0x10
)

// A flow is a TCP connection, in the nodes' own addresses.
type flow struct{ client, server netip.AddrPort }

type gateways struct {
	moves   atomic.Uint32
	flows   sync.Map     // flow -> when its client last sent a message
	dropped atomic.Int64 // packets
}

func (g *gateways) third() byte { return firstGateway | byte(g.moves.Load()) }

// addressFor gives the address at which that client reaches a node.  Operators reach it directly.
func (g *gateways) addressFor(client netip.Addr, node byte) netip.Addr {
	if isNode(client) {
		return address(g.third(), node)
	}
	return address(among, node)
}

// pass translates an IPv4 packet that is sent to a gateway, and is false if it is dropped.  It swaps the
// third numbers of the two addresses, which also suits the reply and leaves the checksums valid.
func (g *gateways) pass(packet []byte) bool {
	source, destination, tcp := packet[12:16], packet[16:20], packet[packet[0]&15*4:]
	if destination[2] < firstGateway {
		return true
	}
	if packet[9] != unix.IPPROTO_TCP || destination[2] != g.third() || !g.track(source[3], destination[3], tcp) {
		g.dropped.Add(1)
		return false
	}
	source[2], destination[2] = destination[2], source[2]
	return true
}

func (g *gateways) track(source, destination byte, tcp []byte) bool {
	from := netip.AddrPortFrom(address(among, source), binary.BigEndian.Uint16(tcp))
	to := netip.AddrPortFrom(address(among, destination), binary.BigEndian.Uint16(tcp[2:]))
	if tcp[13]&(tcpSYN|tcpACK) == tcpSYN {
		g.flows.Store(flow{from, to}, time.Duration(0))
	}
	last, forward := g.flows.Load(flow{from, to})
	if forward && len(tcp[tcp[12]>>4*4:]) > greetingSize {
		g.flows.CompareAndSwap(flow{from, to}, last, now())
	}
	_, reply := g.flows.Load(flow{to, from})
	return forward || reply
}

// forget loses the open connections to that node.
func (g *gateways) forget(n *node) {
	for f := range g.flows.Range {
		if f.(flow).server.Addr() == n.ip {
			g.flows.Delete(f)
		}
	}
}

// connectedSince is nil if each node has got a message through to each other one after that time.
func (g *gateways) connectedSince(t time.Duration, nodes []*node) error {
	sent := map[[2]netip.Addr]bool{}
	for key, last := range g.flows.Range {
		if f := key.(flow); f.server.Port() == peerPort && last.(time.Duration) > t {
			sent[[2]netip.Addr{f.client.Addr(), f.server.Addr()}] = true
		}
	}
	for _, from := range nodes {
		for _, to := range nodes {
			if from != to && !sent[[2]netip.Addr{from.ip, to.ip}] {
				return fmt.Errorf("%s has no working connection to %s", from.name, to.name)
			}
		}
	}
	return nil
}
