package main

// The two name servers of a run whose nodes are addressed by name.

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

const (
	// A plan file with this line has its nodes addressed by name.
	namesWord = "by-name"
	nameTTL   = time.Second
)

// byName is set before anything else starts.
var byName bool

// The lowest bit of a seed mixes versions, so the next one decides this.
func drawnByName(seed uint64) bool { return seed&2 != 0 }

var plannedByName = regexp.MustCompile(`(?m)^\s*` + namesWord + `\s*(#|$)`).Match

// ownResolver: run.sh has mounted this run's file as resolv.conf, in the run's mount namespace.
func ownResolver() bool {
	own, _ := os.Stat(path("resolv.conf"))
	used, _ := os.Stat("/etc/resolv.conf")
	return os.SameFile(own, used)
}

func chooseNames() bool {
	if *planFile == "" {
		return drawnByName(*seed) && ownResolver()
	}
	wanted := plannedByName(must(os.ReadFile(*planFile)))
	if wanted && !ownResolver() {
		need(errors.New("names need network and mount namespaces; use a plan without " + namesWord))
	}
	return wanted
}

func hostName(cluster string) string { return cluster + ".lb." + trustDomain }

// host is what peers and operators dial.
func (n *node) host() string {
	if byName {
		return hostName(n.name)
	}
	return n.ip.String()
}

// A lookup is a query for a node's name, and the answer that it will get.
type lookup struct {
	from      netip.Addr
	server    int // its place in resolv.conf
	addresses []netip.Addr
	code      dnsmessage.RCode
	delay     time.Duration
	lost      bool
}

// A dnsFault changes the answer.
type dnsFault func(*lookup)

// serveNames sets no options in resolv.conf, so a resolver has its default timeouts.
func (w *world) serveNames() {
	var conf []byte
	for server := range 2 {
		at := address(around, 53+byte(server))
		addOutside(at)
		conf = fmt.Appendf(conf, "nameserver %s\n", at)
		go w.answerQueries(server, must(net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(at, 53)))))
	}
	need(os.WriteFile(path("resolv.conf"), conf, 0o600))
}

func (w *world) resolve(name string, from netip.Addr, server int) lookup {
	l := lookup{from: from, server: server, code: dnsmessage.RCodeNameError}
	for i := range byte(*size) {
		if strings.EqualFold(name, hostName(string('a'+i))+".") {
			l.code, l.addresses = dnsmessage.RCodeSuccess, []netip.Addr{w.gateways.addressFor(from, 1+i)}
			for f := range w.dnsFaults.Range {
				(*f.(*dnsFault))(&l)
			}
		}
	}
	return l
}

func (w *world) answerQueries(server int, socket *net.UDPConn) {
	room := make([]byte, 1500)
	for {
		size, from, err := socket.ReadFromUDPAddrPort(room)
		need(err)
		var query dnsmessage.Message
		if query.Unpack(room[:size]) != nil || len(query.Questions) != 1 {
			continue
		}
		if l := w.resolve(query.Questions[0].Name.String(), from.Addr(), server); !l.lost {
			time.AfterFunc(l.delay, func() { socket.WriteToUDPAddrPort(l.answer(query), from) })
		}
	}
}

func (l lookup) answer(query dnsmessage.Message) []byte {
	m := dnsmessage.Message{Questions: query.Questions, Header: dnsmessage.Header{ID: query.ID, Response: true,
		RecursionDesired: query.RecursionDesired, RecursionAvailable: true, RCode: l.code}}
	if q := query.Questions[0]; q.Type == dnsmessage.TypeA && l.code == dnsmessage.RCodeSuccess {
		for _, a := range l.addresses {
			m.Answers = append(m.Answers, dnsmessage.Resource{Body: &dnsmessage.AResource{A: a.As4()},
				Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class, TTL: uint32(nameTTL.Seconds())}})
		}
	}
	return must(m.Pack())
}
