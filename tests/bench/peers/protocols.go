package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"time"

	agent "github.com/spiffe/spire-api-sdk/proto/spire/api/server/agent/v1"
	svid "github.com/spiffe/spire-api-sdk/proto/spire/api/server/svid/v1"
	"github.com/spiffe/spire-api-sdk/proto/spire/api/types"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	security "istio.io/api/security/v1alpha1"
)

var protocols = map[string]func(server string, trust *tls.Config) asker{
	"istio": istio, "step": step, "spire": spire,
}

func connect(server string, trust *tls.Config) *grpc.ClientConn {
	return must(grpc.NewClient(server, grpc.WithNoProxy(),
		grpc.WithTransportCredentials(credentials.NewTLS(trust))))
}

func unwrap(text string) []byte {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		log.Fatalf("no PEM: %q", text)
	}
	return block.Bytes
}

// Ours and istiod's.
func istio(server string, trust *tls.Config) asker {
	client := security.NewIstioCertificateServiceClient(connect(server, trust))
	return func(r *request) []byte {
		ctx := metadata.AppendToOutgoingContext(context.Background(),
			"authorization", "Bearer "+r.token, "clusterid", "east")
		return unwrap(must(client.CreateCertificate(ctx,
			&security.IstioCertificateRequest{Csr: r.pem, ValidityDuration: 3600})).CertChain[0])
	}
}

func step(server string, trust *tls.Config) asker {
	client := http.Client{Transport: &http.Transport{TLSClientConfig: trust, ForceAttemptHTTP2: true}}
	return func(r *request) []byte {
		question := must(json.Marshal(map[string]string{"csr": r.pem, "ott": r.token, "notAfter": "1h"}))
		answer := must(client.Post("https://"+server+"/1.0/sign", "application/json", bytes.NewReader(question)))
		defer answer.Body.Close()
		body := must(io.ReadAll(answer.Body))
		if answer.StatusCode != http.StatusCreated {
			log.Fatalf("%s: %s", answer.Status, body)
		}
		var signed struct{ Crt string }
		check(json.Unmarshal(body, &signed))
		return unwrap(signed.Crt)
	}
}

// Makes an agent of SPIRE of us: trust gets its certificate.
func attest(server string, trust *tls.Config, r *request) {
	trust.InsecureSkipVerify = true // the server has a SPIFFE ID and no name
	stream := must(agent.NewAgentClient(connect(server, trust)).AttestAgent(context.Background()))
	check(stream.Send(&agent.AttestAgentRequest{Step: &agent.AttestAgentRequest_Params_{
		Params: &agent.AttestAgentRequest_Params{
			Data:   &types.AttestationData{Type: "join_token", Payload: []byte(r.token)},
			Params: &agent.AgentX509SVIDParams{Csr: r.der},
		}}}))
	trust.Certificates = []tls.Certificate{{
		Certificate: must(stream.Recv()).GetResult().Svid.CertChain, PrivateKey: r.key}}
	time.Sleep(6 * time.Second) // it reads who may have what every five
}

// As an agent asks for a workload, whose entry is called "cart".
func spire(server string, trust *tls.Config) asker {
	client := svid.NewSVIDClient(connect(server, trust))
	return func(r *request) []byte {
		result := must(client.BatchNewX509SVID(context.Background(), &svid.BatchNewX509SVIDRequest{
			Params: []*svid.NewX509SVIDParams{{EntryId: "cart", Csr: r.der}}})).Results[0]
		if result.Svid == nil {
			log.Fatal(result.Status)
		}
		return result.Svid.CertChain[0]
	}
}
