// cert-manager's controllers with its own defaults, and its solver of http-01.
// Its module has no program: those are modules of their own, without releases.
package main

import (
	"context"
	"flag"
	"log"
	"strings"
	"time"

	"github.com/cert-manager/cert-manager/pkg/controller"
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmechallenges"
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmeorders"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/acme"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/ca"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/vault"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/revisionmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/issuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/acme"
	"github.com/cert-manager/cert-manager/pkg/issuer/acme/http/solver"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/vault"
	"github.com/cert-manager/cert-manager/pkg/logs"
)

const workers = 5

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

func options(kubeconfig, nameservers string) controller.ContextOptions {
	o := controller.ContextOptions{Kubeconfig: kubeconfig, KubernetesAPIQPS: 20, KubernetesAPIBurst: 50}
	o.ClusterResourceNamespace = "cert-manager"
	o.CertificateRequestMinimumBackoffDuration = time.Hour
	o.CertificateRequestMaximumBackoffDuration = 32 * time.Hour
	o.MaxConcurrentChallenges = 60
	o.DNS01CheckRetryPeriod = 10 * time.Second
	o.HTTP01SolverImage = "acmesolver"
	o.HTTP01SolverNameservers = strings.Fields(nameservers)
	return o
}

func main() {
	var pod solver.HTTP01Solver
	kubeconfig := flag.String("kubeconfig", "", "how to reach the API server")
	nameservers := flag.String("nameservers", "", "for its own check of http-01")
	flag.IntVar(&pod.ListenPort, "listen-port", 0, "be the solver's pod, with the next three")
	flag.StringVar(&pod.Domain, "domain", "", "")
	flag.StringVar(&pod.Token, "token", "", "")
	flag.StringVar(&pod.Key, "key", "", "")
	flag.Parse()
	if pod.ListenPort != 0 {
		log.Fatal(pod.Listen(logs.Log))
	}

	ctx := context.Background()
	factory := must(controller.NewContextFactory(ctx, options(*kubeconfig, *nameservers)))
	shared := must(factory.Build())
	for name, build := range controller.Known() {
		c := must(build(factory))
		go func() { log.Fatal(name, ": ", c.Run(workers, ctx)) }()
	}
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	shared.HTTP01ResourceMetadataInformersFactory.Start(ctx.Done())
	select {}
}
