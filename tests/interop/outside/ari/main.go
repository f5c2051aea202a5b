// When Caddy's ACME library would renew a certificate: "now" or "later" (RFC 9773).
// usage: ari DIRECTORY-URL <LEAF.der
package main

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"github.com/mholt/acmez/v3/acme"
)

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

func main() {
	client := acme.Client{Directory: os.Args[1]}
	leaf := must(x509.ParseCertificate(must(io.ReadAll(os.Stdin))))
	switch at := must(client.GetRenewalInfo(context.Background(), leaf)).SelectedTime; {
	case at.IsZero():
		log.Fatal("the window is of no use")
	case at.Before(time.Now()):
		fmt.Println("now")
	default:
		fmt.Println("later")
	}
}
