package main

import (
	"net"
	"net/netip"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"
)

// First labels that change how the name server answers.
const (
	onlyIPv6     = "only-ipv6."     // has an AAAA record and no A record
	onlyLoopback = "only-loopback." // the same, and the address is ::1
	unknown      = "unknown."       // NXDOMAIN
	failing      = "failing."       // SERVFAIL
	third        = "third."         // the first address refuses, and the second is silent
	thenLoopback = "then-loopback." // an IPv6 address without a route, and then ::1
)

// A nameServer gives every name the web server's address. It forwards nothing.
type nameServer struct {
	v4, v6 netip.Addr
	silent []net.Listener
	mu     sync.Mutex
	texts  map[string][]string // by fully qualified name
}

func startNameServer(v4, v6 netip.Addr) *nameServer {
	n := &nameServer{v4: v4, v6: v6, texts: map[string][]string{}}
	go n.serve(must(net.ListenPacket("udp", netip.AddrPortFrom(v4, 53).String())))
	for _, port := range []uint16{80, 443} {
		n.silent = append(n.silent, must(net.Listen("tcp", netip.AddrPortFrom(v4.Next(), port).String())))
	}
	return n
}

func (n *nameServer) addText(name, value string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.texts[name+"."] = append(n.texts[name+"."], value)
}

func (n *nameServer) serve(socket net.PacketConn) {
	packet := make([]byte, 512)
	for {
		size, from, err := socket.ReadFrom(packet)
		var query dnsmessage.Message
		if query.Unpack(packet[:must(size, err)]) != nil || len(query.Questions) != 1 {
			continue
		}
		must(socket.WriteTo(must(n.answer(query).Pack()), from))
	}
}

func (n *nameServer) answer(query dnsmessage.Message) *dnsmessage.Message {
	question := query.Questions[0]
	reply := &dnsmessage.Message{
		Header:    dnsmessage.Header{ID: query.ID, Response: true, Authoritative: true},
		Questions: query.Questions,
	}
	switch host := strings.TrimPrefix(question.Name.String(), "_acme-challenge."); {
	case strings.HasPrefix(host, unknown):
		reply.RCode = dnsmessage.RCodeNameError
	case strings.HasPrefix(host, failing):
		reply.RCode = dnsmessage.RCodeServerFailure
	default:
		header := dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET}
		for _, body := range n.records(question.Name.String(), question.Type) {
			reply.Answers = append(reply.Answers, dnsmessage.Resource{Header: header, Body: body})
		}
	}
	return reply
}

func (n *nameServer) records(name string, kind dnsmessage.Type) (all []dnsmessage.ResourceBody) {
	n.mu.Lock()
	defer n.mu.Unlock()
	six, loopback := strings.HasPrefix(name, onlyIPv6), strings.HasPrefix(name, onlyLoopback)
	switch {
	case kind == dnsmessage.TypeA && strings.HasPrefix(name, third):
		for _, ip := range []netip.Addr{n.v4.Prev(), n.v4.Next(), n.v4} {
			all = append(all, &dnsmessage.AResource{A: ip.As4()})
		}
	case strings.HasPrefix(name, thenLoopback):
		if kind == dnsmessage.TypeAAAA {
			all = append(all, &dnsmessage.AAAAResource{AAAA: n.v6.Next().As16()},
				&dnsmessage.AAAAResource{AAAA: netip.IPv6Loopback().As16()})
		}
	case kind == dnsmessage.TypeAAAA && loopback:
		all = append(all, &dnsmessage.AAAAResource{AAAA: netip.IPv6Loopback().As16()})
	case kind == dnsmessage.TypeA && !six && !loopback:
		all = append(all, &dnsmessage.AResource{A: n.v4.As4()})
	case kind == dnsmessage.TypeAAAA && six:
		all = append(all, &dnsmessage.AAAAResource{AAAA: n.v6.As16()})
	case kind == dnsmessage.TypeTXT:
		for _, value := range n.texts[name] {
			all = append(all, &dnsmessage.TXTResource{TXT: []string{value}})
		}
	}
	return all
}
