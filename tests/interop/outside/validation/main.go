// Command validation tests ACME orders, authorizations and challenge validation
// (RFC 8555) against one node. It plays the client, the name server and the web
// servers of every name that it orders, and prints one claim per case.
//
// EAB_KID and EAB_HMAC_KEY hold its external account binding.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net/netip"
	"os"
	"time"
)

// A testCase returns nil if its claim holds.
type testCase struct {
	claim string
	run   func(*session) error
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

// runCase gives the case an account and a DNS name of its own.
func runCase(c testCase, number int, directory string, names *nameServer, web *webServer) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	s := &session{
		ctx:    ctx,
		client: newClient(directory),
		name:   fmt.Sprintf("case%d.shop.example", number),
		names:  names,
		web:    web,
	}
	if err := s.register(); err != nil {
		return fmt.Errorf("creating an account: %w", err)
	}
	return c.run(s)
}

func main() {
	directory := flag.String("directory", "", "URL of the node's ACME directory")
	ipv4 := flag.String("ipv4", "", "local address for the name server and the web servers")
	ipv6 := flag.String("ipv6", "", "local IPv6 address for the web servers")
	flag.Parse()

	v4, v6 := must(netip.ParseAddr(*ipv4)), must(netip.ParseAddr(*ipv6))
	names, web := startNameServer(v4, v6), startWebServer(v4, v6)
	status := 0
	for i, c := range append(orderCases(), challengeCases()...) {
		if err := runCase(c, i, *directory, names, web); err != nil {
			fmt.Printf("not ok %s\n#   %v\n", c.claim, err)
			status = 1
		} else {
			fmt.Println("ok", c.claim)
		}
	}
	os.Exit(status)
}
