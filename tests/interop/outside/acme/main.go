// Go's ACME client before nodes that take turns: each request goes to the next
// one that answers.  It prints claims, or with -seconds how many orders it made.
// EAB_KID and EAB_HMAC_KEY are its binding.
package main

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/crypto/acme"
)

var (
	servers = flag.String("servers", "", "HOST:PORT,...")
	own     = flag.String("address", "", "where it answers http-01, on port 5002")
	victim  = flag.Int("kill", 0, "the first server's process")
	seconds = flag.Int("seconds", 0, "order for so long")
	ctx     = context.Background()
	answers sync.Map // path -> key authorization
	dooms   atomic.Bool
	turn    atomic.Int64
	each    = &http.Transport{MaxIdleConnsPerHost: 64}
)

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

func errOf[T any](_ T, err error) error { return err }

// A load balancer that tries the next node where one does not answer.
type balancer struct{ last []byte }

func (b *balancer) RoundTrip(r *http.Request) (answer *http.Response, err error) {
	all, first := strings.Split(*servers, ","), int(turn.Add(1))
	if dooms.Load() {
		first = 0
	}
	if b.last = nil; r.Body != nil {
		b.last = must(io.ReadAll(r.Body))
	}
	for i := range all {
		next := must(http.NewRequest(r.Method, "https://"+all[(first+i)%len(all)]+r.URL.Path, bytes.NewReader(b.last)))
		next.Host, next.Header = r.URL.Host, r.Header
		if answer, err = each.RoundTrip(next); err == nil {
			break
		}
	}
	return answer, err
}

func key() *ecdsa.PrivateKey { return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

func client() *acme.Client {
	return &acme.Client{Key: key(), DirectoryURL: "https://ca.example/acme/directory",
		HTTPClient: &http.Client{Transport: &balancer{}}}
}

func bound(hmac string) *acme.Account {
	return &acme.Account{ExternalAccountBinding: &acme.ExternalAccountBinding{
		KID: os.Getenv("EAB_KID"), Key: must(base64.RawURLEncoding.DecodeString(hmac))}}
}

func account() *acme.Client {
	c := client()
	must(c.Register(ctx, bound(os.Getenv("EAB_HMAC_KEY")), acme.AcceptTOS))
	return c
}

// c asks for the challenge that `by` has answered.
func prove(c, by *acme.Client, o *acme.Order, which int) error {
	ch := must(c.GetAuthorization(ctx, o.AuthzURLs[0])).Challenges[which]
	answers.Store(c.HTTP01ChallengePath(ch.Token), must(by.HTTP01ChallengeResponse(ch.Token)))
	must(c.Accept(ctx, ch))
	return errOf(c.WaitAuthorization(ctx, o.AuthzURLs[0]))
}

func finish(c *acme.Client, o *acme.Order, k *ecdsa.PrivateKey, names ...string) ([][]byte, error) {
	var r x509.CertificateRequest
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			r.IPAddresses = append(r.IPAddresses, ip)
		} else {
			r.DNSNames = append(r.DNSNames, name)
		}
	}
	chain, _, err := c.CreateOrderCert(ctx, o.FinalizeURL, must(x509.CreateCertificateRequest(rand.Reader, &r, k)), true)
	return chain, err
}

func whole(c *acme.Client, k *ecdsa.PrivateKey) ([][]byte, error) {
	o := must(c.AuthorizeOrder(ctx, acme.IPIDs(*own)))
	if err := prove(c, c, o, 0); err != nil {
		return nil, err
	}
	return finish(c, o, k, *own)
}

// want: a part of the error; "": there is none.
func claim(what, want string, err error) {
	if (want == "") == (err == nil) && strings.Contains(fmt.Sprint(err), want) {
		fmt.Println("ok", what)
	} else {
		fmt.Printf("not ok %s\n#   expected %q, got %v\n", what, want, err)
	}
}

// The client's last request again, to each node in turn; nil: something came of
// it besides what was there.
func replay(c *acme.Client, path, there string) error {
	body, said := c.HTTPClient.Transport.(*balancer).last, ""
	for range 3 {
		r := must(client().HTTPClient.Post("https://ca.example/acme/"+path, "application/jose+json", bytes.NewReader(body)))
		if said += string(must(io.ReadAll(r.Body))); r.StatusCode < 300 && r.Header.Get("Location") != there {
			return nil
		}
	}
	return fmt.Errorf("%s", said)
}

func claims() {
	const name = "go.shop.example"
	c, other, k := account(), account(), key()
	order := func(names ...string) *acme.Order { return must(c.AuthorizeOrder(ctx, acme.DomainIDs(names...))) }

	claim("no account without a binding", "externalAccountRequired", errOf(client().Register(ctx, &acme.Account{}, acme.AcceptTOS)))
	claim("nor by its key id alone", "unauthorized", errOf(client().Register(ctx, bound("AAAA"), acme.AcceptTOS)))
	claim("no name beyond the profile", "rejectedIdentifier", errOf(c.AuthorizeOrder(ctx, acme.DomainIDs("bank.example"))))
	o := order(name)
	claim("a request that comes again makes no other order", "badNonce", replay(c, "new-order", o.URI))
	claim("and is for no other URL", "another URL", replay(c, "revoke", "-"))
	thief := client()
	thief.KID = c.KID
	claim("an account's URL is not its key", "signature", errOf(thief.GetOrder(ctx, o.URI)))
	claim("an order is its account's", "404", errOf(other.GetOrder(ctx, o.URI)))
	claim("nothing without a proof", "orderNotReady", errOf(finish(c, o, k, name)))
	claim("another account's answer is none", "not the key authorization", prove(c, other, o, 0))
	claim("and there is no second try", "not the key authorization", prove(c, c, o, 0))
	claim("dns-01 can fail", "TXT", prove(c, c, order(name), 1))
	claim("tls-alpn-01 can", "refused", prove(c, c, order(name), 2))
	claim("a wildcard is proven in the DNS", "TXT", prove(c, c, order("*.shop.example"), 0))
	o = order(name, "b.shop.example")
	claim("one name of two is proven", "", prove(c, c, o, 0))
	claim("which is not enough", "orderNotReady", errOf(finish(c, o, k, name)))
	o = order(name)
	claim("all are", "", prove(c, c, o, 0))
	claim("a CSR has no name more", "badCSR", errOf(finish(c, o, k, name, "b.shop.example")))
	claim("nor another", "badCSR", errOf(finish(c, o, k, "b.shop.example")))
	leaf := must(finish(c, o, k, name))[0]
	claim("an answer that was lost is given again", "true", fmt.Errorf("%v", bytes.Equal(leaf, must(finish(c, o, k, name))[0])))
	claim("but one order gives one certificate", "orderNotReady", errOf(finish(c, o, key(), name)))
	claim("also for that key", "orderNotReady", errOf(finish(c, o, k, "other.shop.example")))
	claim("another account does not revoke it", "unauthorized", other.RevokeCert(ctx, nil, leaf, 1))
	claim("nor any key", "unauthorized", other.RevokeCert(ctx, key(), leaf, 1))
	claim("its own key does", "", other.RevokeCert(ctx, k, leaf, 1))
	thief.Key = c.Key
	claim("an account takes no other's key", "409", c.AccountKeyRollover(ctx, other.Key))
	claim("and is told whose it is", "/acme/account/", fmt.Errorf("%s", c.AccountKeyRollover(ctx, other.Key).(*acme.Error).Header.Get("Location")))
	claim("nor its own", "409", c.AccountKeyRollover(ctx, c.Key))
	claim("but a new one", "", c.AccountKeyRollover(ctx, key()))
	claim("and the last is worth nothing", "signature", errOf(thief.GetOrder(ctx, o.URI)))
	claim("an account is deactivated", "", other.DeactivateReg(ctx))
	claim("for good", "deactivated", errOf(other.AuthorizeOrder(ctx, acme.DomainIDs(name))))
	dooms.Store(true)
	claim("an order of an address outlives the node that is killed as it validates", "", errOf(whole(c, key())))
}

func many() {
	var done atomic.Int64
	var all sync.WaitGroup
	start := time.Now()
	for range 48 {
		all.Go(func() {
			for c := account(); time.Since(start).Seconds() < float64(*seconds); done.Add(1) {
				must(whole(c, key()))
			}
		})
	}
	all.Wait()
	fmt.Printf("{\"orders\":%d,\"per_second\":%.0f}\n", done.Load(), float64(done.Load())/time.Since(start).Seconds())
}

func main() {
	flag.Parse()
	go http.Serve(must(net.Listen("tcp", *own+":5002")), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if dooms.Swap(false) && *victim > 0 {
			syscall.Kill(*victim, syscall.SIGKILL)
		}
		text, _ := answers.Load(r.URL.Path)
		fmt.Fprint(w, text)
	}))
	if *seconds > 0 {
		many()
	} else {
		claims()
	}
}
