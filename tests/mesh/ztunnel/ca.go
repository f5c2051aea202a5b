// The requests and the connection of ztunnel's CA client (src/identity/caclient.rs
// and src/tls/control.rs in its repository).

package main

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	method      = "/istio.v1.auth.IstioCertificateService/CreateCertificate"
	lifetimeS   = 86400
	dialTimeout = 5 * time.Second
	idleTimeout = 90 * time.Second
	// ztunnel sets no deadline, but gives up a connection that has not
	// answered a ping by then.
	silentTimeout = 40 * time.Second
)

type caClient struct {
	address, cluster, rootFile, tokenFile string

	mu     sync.Mutex
	conn   *http.ClientConn
	number int // of conn
	roots  []byte
	used   time.Time
}

// connection returns the one pooled connection. No status replaces it: only its
// end, GOAWAY, a new root file, or a long time without a request.
func (c *caClient) connection() (*http.ClientConn, int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	roots, err := os.ReadFile(c.rootFile)
	if err != nil {
		return nil, 0, err
	}
	idle := time.Since(c.used) > idleTimeout
	c.used = time.Now()
	if c.conn != nil && !idle && bytes.Equal(roots, c.roots) && c.conn.Reserve() == nil {
		return c.conn, c.number, nil
	}
	transport := &http.Transport{
		DialContext:         (&net.Dialer{Timeout: dialTimeout}).DialContext,
		TLSClientConfig:     &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13},
		TLSHandshakeTimeout: silentTimeout,
		Protocols:           new(http.Protocols),
		IdleConnTimeout:     idleTimeout,
		DisableCompression:  true,
	}
	transport.Protocols.SetHTTP2(true)
	transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(roots)
	if c.conn, err = transport.NewClientConn(context.Background(), "https", c.address); err != nil {
		return nil, 0, err
	}
	c.roots = roots
	c.number++
	return c.conn, c.number, nil
}

// field is a length-delimited protobuf field.
func field(number byte, parts ...[]byte) []byte {
	value := slices.Concat(parts...)
	return append(binary.AppendUvarint([]byte{number<<3 | 2}, uint64(len(value))), value...)
}

// newRequest returns a framed IstioCertificateRequest. Its CSR has an empty
// subject and one critical name.
func newRequest(id string, key *ecdsa.PrivateKey) ([]byte, error) {
	names, err := asn1.Marshal([]asn1.RawValue{{Class: asn1.ClassContextSpecific, Tag: 6, Bytes: []byte(id)}})
	if err != nil {
		return nil, err
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{
		ExtraExtensions: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 17}, Critical: true, Value: names}},
	}, key)
	if err != nil {
		return nil, err
	}
	message := slices.Concat(
		field(1, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr})),
		binary.AppendUvarint([]byte{3 << 3}, lifetimeS),
		field(4, field(1, field(1, []byte("ImpersonatedIdentity")), field(2, field(3, []byte(id))))))
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...), nil
}

// elements returns cert_chain of a framed IstioCertificateResponse.
func elements(frame []byte) (chain []string, err error) {
	for rest := frame[min(5, len(frame)):]; len(rest) > 0; {
		size, n := binary.Uvarint(rest[1:])
		if rest[0] != 1<<3|2 || n <= 0 || size > uint64(len(rest)-1-n) {
			return nil, errors.New("the response is malformed")
		}
		chain = append(chain, string(rest[1+n:][:size]))
		rest = rest[1+n:][size:]
	}
	if len(chain) < 2 {
		return nil, errors.New("the response has no chain")
	}
	return chain, nil
}

// verify reads a chain as ztunnel's peers would: the last element holds all
// roots, and of each other element only the first certificate counts.
func verify(chain []string, id string, key *ecdsa.PrivateKey) error {
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	options.Roots.AppendCertsFromPEM([]byte(chain[len(chain)-1]))
	var leaf *x509.Certificate
	for _, text := range chain[:len(chain)-1] {
		block, _ := pem.Decode([]byte(text))
		if block == nil {
			return errors.New("an element of the chain is not PEM")
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return err
		}
		if leaf == nil {
			leaf = cert
		} else {
			options.Intermediates.AddCert(cert)
		}
	}
	if len(leaf.URIs) != 1 || leaf.URIs[0].String() != id || !key.PublicKey.Equal(leaf.PublicKey) {
		return fmt.Errorf("the leaf is for %v, or for another key", leaf.URIs)
	}
	_, err := leaf.Verify(options)
	return err
}

// call sends one DATA frame with the message, and an empty one with END_STREAM,
// because the transport does not know the body's length.
func (c *caClient) call(frame []byte) (answer []byte, number int, err error) {
	token, err := os.ReadFile(c.tokenFile)
	if err != nil {
		return nil, 0, err
	}
	request, err := http.NewRequest("POST", "https://"+c.address+method, io.MultiReader(bytes.NewReader(frame)))
	if err != nil {
		return nil, 0, err
	}
	request.Header = http.Header{
		"Authorization": {"Bearer " + strings.TrimSpace(string(token))},
		"Clusterid":     {c.cluster},
		"Content-Type":  {"application/grpc"},
		"Te":            {"trailers"},
		"User-Agent":    nil,
	}
	conn, number, err := c.connection()
	if err != nil {
		return nil, 0, err
	}
	defer time.AfterFunc(silentTimeout, func() { conn.Close() }).Stop()
	response, err := conn.RoundTrip(request)
	if err != nil {
		return nil, number, err
	}
	defer response.Body.Close()
	if answer, err = io.ReadAll(response.Body); err != nil {
		return nil, number, err
	}
	status := response.Trailer
	if status.Get("Grpc-Status") == "" {
		status = response.Header
	}
	if code := status.Get("Grpc-Status"); code != "0" {
		why, _ := url.PathUnescape(status.Get("Grpc-Message"))
		return nil, number, fmt.Errorf("status %s: %s", code, why)
	}
	return answer, number, nil
}

// certificate returns a chain for a new key, and the number of the connection.
func (c *caClient) certificate(id string) (string, int, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return "", 0, err
	}
	request, err := newRequest(id, key)
	if err != nil {
		return "", 0, err
	}
	answer, number, err := c.call(request)
	if err != nil {
		return "", number, err
	}
	chain, err := elements(answer)
	if err == nil {
		err = verify(chain, id, key)
	}
	if err != nil {
		return "", number, err
	}
	return strings.Join(chain, ""), number, nil
}
