// Keyfactor's client of EJBCA, one call a run; prints what it understood.
//
//	ejbca HOST:PORT ROOTS CERT KEY status
//	... enroll CSR END-ENTITY-PROFILE [END-TIME [SUBJECT]]
//	... revoke ISSUER SERIAL REASON
//	... revoked ISSUER SERIAL
//	... cas
//	... download SUBJECT
//	... crl ISSUER
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net/http"
	"os"

	"github.com/Keyfactor/ejbca-go-client-sdk/api/ejbca"
)

func must[T any](v T, err error) T {
	var api *ejbca.GenericOpenAPIError
	if errors.As(err, &api) {
		log.Fatalf("%v: %s", err, api.Body())
	} else if err != nil {
		log.Fatal(err)
	}
	return v
}

func show(answer any, _ *http.Response, err error) {
	os.Stdout.Write(must(json.Marshal(must(answer, err))))
}

// The fields that the issuer for cert-manager sends.
func enrolment(a []string) (r ejbca.EnrollCertificateRestRequest) {
	r.SetCertificateRequest(string(must(os.ReadFile(a[0]))))
	r.SetEndEntityProfileName(a[1])
	r.SetCertificateProfileName("TLS Server Profile")
	r.SetCertificateAuthorityName("MyPKISubCA-G1")
	r.SetUsername("whoever")
	r.SetPassword("drawn-for-one-request")
	r.SetIncludeChain(true)
	if len(a) > 2 {
		r.AdditionalProperties = map[string]any{"end_time": a[2]}
	}
	if len(a) > 3 {
		r.AdditionalProperties["subject_dn"] = a[3]
	}
	return r
}

func main() {
	config := ejbca.NewConfiguration()
	config.Host = os.Args[1]
	config.SetAuthenticator(must(ejbca.NewMTLSAuthenticatorBuilder().WithCaCertificatePath(os.Args[2]).
		WithClientCertificatePath(os.Args[3]).WithClientCertificateKeyPath(os.Args[4]).Build()))
	client := must(ejbca.NewAPIClient(config))
	api, ctx, a := client.V1CertificateApi, context.Background(), os.Args[6:]
	switch os.Args[5] {
	case "status":
		show(api.Status2(ctx).Execute())
	case "enroll":
		show(api.EnrollPkcs10Certificate(ctx).EnrollCertificateRestRequest(enrolment(a)).Execute())
	case "revoke":
		show(api.RevokeCertificate(ctx, a[0], a[1]).Reason(a[2]).Execute())
	case "revoked":
		show(api.RevocationStatus(ctx, a[0], a[1]).Execute())
	case "cas":
		show(client.V1CaApi.ListCas(ctx).Execute())
	case "download":
		must(io.Copy(os.Stdout, must(client.V1CaApi.GetCertificateAsPem(ctx, a[0]).Execute()).Body))
	case "crl":
		show(client.V1CaApi.GetLatestCrl(ctx, a[0]).DeltaCrl(false).CrlPartitionIndex(0).Execute())
	default:
		log.Fatal("no such call")
	}
}
