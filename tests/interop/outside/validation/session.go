package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/crypto/acme"
)

const (
	http01 = "http-01"
	dns01  = "dns-01"
)

// A session is one ACME account and the servers that answer its challenges.
type session struct {
	ctx    context.Context
	client *acme.Client
	name   string // no other session uses this DNS name or one below it
	names  *nameServer
	web    *webServer
}

// A challenge is one way to prove one name of an order.
type challenge struct {
	*acme.Challenge
	authz *acme.Authorization
}

func newKey() *ecdsa.PrivateKey {
	return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
}

func newClient(directory string) *acme.Client {
	return &acme.Client{Key: newKey(), DirectoryURL: directory}
}

func (s *session) register() error {
	binding := &acme.ExternalAccountBinding{
		KID: os.Getenv("EAB_KID"),
		Key: must(base64.RawURLEncoding.DecodeString(os.Getenv("EAB_HMAC_KEY"))),
	}
	_, err := s.client.Register(s.ctx, &acme.Account{ExternalAccountBinding: binding}, acme.AcceptTOS)
	return err
}

func (s *session) order(names ...string) (*acme.Order, error) {
	return s.client.AuthorizeOrder(s.ctx, acme.DomainIDs(names...))
}

// challengeAt returns the challenge of that type in an authorization.
func (s *session) challengeAt(authzURL, kind string) (challenge, error) {
	authz, err := s.client.GetAuthorization(s.ctx, authzURL)
	if err != nil {
		return challenge{}, err
	}
	for _, c := range authz.Challenges {
		if c.Type == kind {
			return challenge{c, authz}, nil
		}
	}
	return challenge{}, fmt.Errorf("%s is not offered for %s", kind, authz.Identifier.Value)
}

// begin orders one name and returns its challenge of that type, unanswered.
func (s *session) begin(name, kind string) (*acme.Order, challenge, error) {
	order, err := s.order(name)
	if err != nil {
		return nil, challenge{}, err
	}
	c, err := s.challengeAt(order.AuthzURLs[0], kind)
	return order, c, err
}

func (s *session) keyAuthorization(c challenge) string {
	return must(s.client.HTTP01ChallengeResponse(c.Token))
}

// publish puts the correct answer where the node looks for it.
func (s *session) publish(c challenge) {
	host := c.authz.Identifier.Value
	if c.Type == dns01 {
		s.names.addText("_acme-challenge."+host, must(s.client.DNS01ChallengeRecord(c.Token)))
		return
	}
	s.web.handle("http://"+host+challengePath+c.Token, text(s.keyAuthorization(c)))
}

// validate asks the node to check the challenge, and returns its verdict.
func (s *session) validate(c challenge) error {
	if _, err := s.client.Accept(s.ctx, c.Challenge); err != nil {
		return err
	}
	_, err := s.client.WaitAuthorization(s.ctx, c.authz.URI)
	return err
}

func (s *session) prove(authzURL, kind string) error {
	c, err := s.challengeAt(authzURL, kind)
	if err != nil {
		return err
	}
	s.publish(c)
	return s.validate(c)
}

// finalize returns the order's certificate, which must have exactly those names.
func (s *session) finalize(order *acme.Order, names ...string) (*x509.Certificate, error) {
	csr := must(x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: names}, newKey()))
	chain, _, err := s.client.CreateOrderCert(s.ctx, order.FinalizeURL, csr, true)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(chain[0])
	if err != nil {
		return nil, err
	}
	return leaf, sameList("names in the certificate",
		slices.Sorted(slices.Values(names)), slices.Sorted(slices.Values(leaf.DNSNames)))
}

// issue takes an order from its creation to its certificate.
func (s *session) issue(kind string, names ...string) (*x509.Certificate, error) {
	order, err := s.order(names...)
	if err != nil {
		return nil, err
	}
	if len(order.AuthzURLs) != len(names) {
		return nil, fmt.Errorf("%d authorizations for %d names", len(order.AuthzURLs), len(names))
	}
	for _, url := range order.AuthzURLs {
		if err := s.prove(url, kind); err != nil {
			return nil, err
		}
	}
	return s.finalize(order, names...)
}

// wantProblem returns nil if err is an ACME problem (RFC 8555, section 6.7) of
// that type, and its detail contains the text.
func wantProblem(err error, kind, detail string) error {
	var failed *acme.AuthorizationError
	if errors.As(err, &failed) && len(failed.Errors) == 1 {
		err = failed.Errors[0]
	}
	var problem *acme.Error
	if errors.As(err, &problem) && problem.ProblemType == "urn:ietf:params:acme:error:"+kind &&
		strings.Contains(problem.Detail, detail) {
		return nil
	}
	return fmt.Errorf("expected problem %s with %q, got %v", kind, detail, err)
}

func sameList(what string, want, got []string) error {
	if !slices.Equal(want, got) {
		return fmt.Errorf("%s: expected %q, got %q", what, want, got)
	}
	return nil
}
