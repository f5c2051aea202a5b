// Go's verdict on certificate chains, and Go as a workload's client.  Reads one
// JSON question per line, and writes one JSON answer per line.
package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

type question struct {
	Describe    string                   // PEM certificates; if it is set, nothing is verified
	NewKey      *x509.CertificateRequest // likewise
	Call        *call                    // likewise
	List        bool                     // likewise: describe the CRLs
	Roots, CRLs string
	Chains      []string
	Time        int64
	LeafOnly    bool // only the first certificate of a chain needs a CRL
}

// Istio's CreateCertificate, with a token or with a key and its chain as PEM.
type call struct{ Server, CSR, Token, Credential string }

func encode(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

func blocks(text string) (all [][]byte) {
	for b, rest := pem.Decode([]byte(text)); b != nil; b, rest = pem.Decode(rest) {
		all = append(all, b.Bytes)
	}
	return all
}

func certificates(text string) ([]*x509.Certificate, error) {
	return x509.ParseCertificates(bytes.Join(blocks(text), nil))
}

func describe(text string) (all []map[string]any, err error) {
	certs, err := certificates(text)
	for _, c := range certs {
		all = append(all, map[string]any{
			"pem":        encode("CERTIFICATE", c.Raw),
			"serial":     hex.EncodeToString(c.SerialNumber.Bytes()),
			"key_id":     hex.EncodeToString(c.SubjectKeyId),
			"issuer":     hex.EncodeToString(c.AuthorityKeyId),
			"not_before": c.NotBefore.Unix(),
			"not_after":  c.NotAfter.Unix(),
			"crl_urls":   c.CRLDistributionPoints,
			"ocsp_urls":  c.OCSPServer,
		})
	}
	return all, err
}

func listCRLs(text string) ([]map[string]any, error) {
	all := []map[string]any{}
	for _, der := range blocks(text) {
		crl, err := x509.ParseRevocationList(der)
		if err != nil {
			return nil, err
		}
		serials := []string{}
		for _, entry := range crl.RevokedCertificates {
			serials = append(serials, hex.EncodeToString(entry.SerialNumber.Bytes()))
		}
		all = append(all, map[string]any{
			"issuer":  hex.EncodeToString(crl.AuthorityKeyId),
			"number":  crl.Number,
			"serials": serials,
			"content": crl.RawTBSRevocationList,
		})
	}
	return all, nil
}

var signatures = map[[2]string]bool{} // most chains have the same CAs

func signedBy(crl *x509.RevocationList, ca *x509.Certificate) bool {
	key := [2]string{string(crl.Raw), string(ca.Raw)}
	if _, checked := signatures[key]; !checked {
		signatures[key] = crl.CheckSignatureFrom(ca) == nil
	}
	return signatures[key]
}

// crypto/x509 leaves revocation to its caller: RFC 5280, section 6.3, without scopes.
func checkCRLs(c, ca *x509.Certificate, crls []*x509.RevocationList, now time.Time) error {
	err := fmt.Errorf("no current CRL of %s", ca.Subject)
	for _, crl := range crls {
		if !bytes.Equal(crl.RawIssuer, c.RawIssuer) || now.Before(crl.ThisUpdate) ||
			now.After(crl.NextUpdate) || !signedBy(crl, ca) {
			continue
		}
		for _, entry := range crl.RevokedCertificates {
			if entry.SerialNumber.Cmp(c.SerialNumber) == 0 {
				return errors.New("certificate revoked")
			}
		}
		err = nil
	}
	return err
}

func verify(q question, chain string, roots *x509.CertPool, crls []*x509.RevocationList) error {
	certs, err := certificates(chain)
	if err != nil {
		return err
	}
	o := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(),
		CurrentTime: time.Unix(q.Time, 0), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	for _, c := range certs[1:] {
		o.Intermediates.AddCert(c)
	}
	paths, err := certs[0].Verify(o)
	for _, path := range paths {
		err = nil
		for i := 0; err == nil && i+1 < len(path) && (i == 0 || !q.LeafOnly); i++ {
			err = checkCRLs(path[i], path[i+1], crls, o.CurrentTime)
		}
		if err == nil {
			break
		}
	}
	return err
}

// For each chain, "" or the reason to refuse it.
func verdicts(q question) (all []string, err error) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(q.Roots))
	var crls []*x509.RevocationList
	for _, der := range blocks(q.CRLs) {
		crl, err := x509.ParseRevocationList(der)
		if err != nil {
			return nil, err
		}
		crls = append(crls, crl)
	}
	all = make([]string, len(q.Chains))
	for i, chain := range q.Chains {
		if err := verify(q, chain, roots, crls); err != nil {
			all[i] = err.Error()
		}
	}
	return all, nil
}

// A key and its request.
func newKey(names *x509.CertificateRequest) ([]string, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, names, key)
	return []string{encode("PRIVATE KEY", der), encode("CERTIFICATE REQUEST", csr)}, err
}

// The response, or why there is none.  Each call verifies the node anew.
func createCertificate(q question) (string, error) {
	config := &tls.Config{RootCAs: x509.NewCertPool(), CurvePreferences: []tls.CurveID{tls.X25519},
		Time: func() time.Time { return time.Unix(q.Time, 0) }}
	config.RootCAs.AppendCertsFromPEM([]byte(q.Roots))
	message := append(binary.AppendUvarint([]byte{'\n'}, uint64(len(q.Call.CSR))), q.Call.CSR...)
	frame := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
	url := "https://" + q.Call.Server + "/istio.v1.auth.IstioCertificateService/CreateCertificate"
	request, err := http.NewRequest("POST", url, bytes.NewReader(frame))
	if err != nil {
		return "", err
	}
	request.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}
	if q.Call.Token != "" {
		request.Header.Set("Authorization", "Bearer "+q.Call.Token)
	} else {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := tls.X509KeyPair([]byte(q.Call.Credential), []byte(q.Call.Credential))
			return &pair, err
		}
	}
	client := http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{
		TLSClientConfig: config, ForceAttemptHTTP2: true, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return fmt.Sprintf("%s: Go: %v", q.Call.Server, errors.Unwrap(err)), nil
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err.Error(), nil
	}
	why := response.Header.Get("Grpc-Message") + response.Trailer.Get("Grpc-Message")
	return string(body) + why, nil
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for in.More() {
		var q question
		var result any
		err := in.Decode(&q)
		if err != nil {
			log.Fatal(err)
		}
		switch {
		case q.Describe != "":
			result, err = describe(q.Describe)
		case q.NewKey != nil:
			result, err = newKey(q.NewKey)
		case q.Call != nil:
			result, err = createCertificate(q)
		case q.List:
			result, err = listCRLs(q.CRLs)
		default:
			result, err = verdicts(q)
		}
		answer := map[string]any{"result": result}
		if err != nil {
			answer["error"] = err.Error()
		}
		if err := out.Encode(answer); err != nil {
			log.Fatal(err)
		}
	}
}
