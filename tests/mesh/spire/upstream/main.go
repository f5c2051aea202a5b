// What a SPIRE server does to get its CA, with SPIRE's own code: its request, its
// plugin "vault", and its judgement of the answer.  Prints the chain.
//
//	upstream TRUST-DOMAIN PLUGIN-DATA
package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"log"
	"os"
	"time"

	"github.com/andres-erbsen/clock"
	"github.com/sirupsen/logrus"
	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"github.com/spiffe/spire/pkg/common/catalog"
	"github.com/spiffe/spire/pkg/common/pemutil"
	"github.com/spiffe/spire/pkg/server/ca"
	"github.com/spiffe/spire/pkg/server/credtemplate"
	"github.com/spiffe/spire/pkg/server/credvalidator"
	"github.com/spiffe/spire/pkg/server/plugin/upstreamauthority"
	"github.com/spiffe/spire/pkg/server/plugin/upstreamauthority/vault"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func main() {
	ctx, td := context.Background(), spiffeid.RequireTrustDomainFromString(os.Args[1])
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	builder := must(credtemplate.NewBuilder(credtemplate.Config{TrustDomain: td}))
	request := must(builder.BuildUpstreamSignedX509CACSR(ctx,
		credtemplate.UpstreamSignedX509CAParams{PublicKey: key.Public()}))

	var upstream upstreamauthority.V1
	plugin := must(catalog.LoadBuiltIn(ctx, vault.BuiltIn(), catalog.BuiltInConfig{Log: logrus.New()}))
	check(must(plugin.Bind(&upstream)).Configure(ctx, catalog.CoreConfig{TrustDomain: td}, os.Args[2]))
	chain, roots, _, err := upstream.MintX509CA(ctx,
		must(x509.CreateCertificateRequest(rand.Reader, request, key)), 24*time.Hour)
	check(err)

	root := []*x509.Certificate{roots[0].Certificate}
	judge := ca.X509CAValidator{TrustDomain: td, Signer: key, Clock: clock.New(),
		CredValidator: must(credvalidator.New(credvalidator.Config{TrustDomain: td}))}
	check(judge.ValidateUpstreamX509CA(chain, root))
	os.Stdout.Write(pemutil.EncodeCertificates(append(chain, root...)))
}
