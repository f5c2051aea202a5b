// Go's verdict on certificate chains.  Reads one JSON question per line, and
// writes one JSON answer per line.
package main

import (
	"bytes"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"log"
	"os"
	"time"
)

type question struct {
	Describe    string // PEM certificates; if it is set, nothing is verified
	Roots, CRLs string
	Chains      []string
	Time        int64
	LeafOnly    bool // only the first certificate of a chain needs a CRL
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
			"pem":        string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})),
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

// crypto/x509 leaves revocation to its caller: RFC 5280, section 6.3, without scopes.
func checkCRLs(c, ca *x509.Certificate, crls []*x509.RevocationList, now time.Time) error {
	err := fmt.Errorf("no current CRL of %s", ca.Subject)
	for _, crl := range crls {
		if !bytes.Equal(crl.RawIssuer, c.RawIssuer) || now.Before(crl.ThisUpdate) ||
			now.After(crl.NextUpdate) || crl.CheckSignatureFrom(ca) != nil {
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

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for in.More() {
		var q question
		var result any
		err := in.Decode(&q)
		if err != nil {
			log.Fatal(err)
		}
		if q.Describe != "" {
			result, err = describe(q.Describe)
		} else {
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
