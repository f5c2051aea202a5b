package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// challengeCases cover how the node reaches a name. In a URL, NAME stands for the
// ordered name, ADDRESS for the web server's, and DIR/ for the challenge folder.
func challengeCases() []testCase {
	return []testCase{
		{"a redirect is followed with its query", follows("http://NAME/DIR/moved?a=1&b=2")},
		{"a redirect to HTTPS is followed, whatever the certificate", follows("https://NAME/DIR/moved?a=1&b=2")},
		{"a relative redirect is followed", follows("/DIR/moved")},
		{"a redirect to another name is followed", follows("http://other.NAME/DIR/moved")},
		{"three redirects are followed", follows("/DIR/one", "/DIR/two", "/DIR/three")},
		{"a redirect loop ends after three redirects", redirectLoop},
		{"a redirect to another port is refused", refuses(fmt.Sprintf("http://NAME:%d/DIR/moved", otherPort))},
		{"a redirect to an IP address is refused", refuses("https://ADDRESS/DIR/moved")},
		{"a redirect to another protocol is refused", refuses("ftp://NAME/DIR/moved")},
		{"a redirect out of the challenge folder is refused", refuses("http://NAME/admin")},
		{"a redirect that leaves the folder by .. is refused", refuses("http://NAME/DIR/../../admin")},
		{"a redirect that leaves the folder by %2e%2e is refused", refuses("http://NAME/DIR/%2e%2e%2fadmin")},
		{"a redirect to another name with a query is refused", refuses("http://other.NAME/DIR/moved?a=1")},
		{"a web server that never answers is a connection problem", silentServer},
		{"a name with only an IPv6 address is validated", issues(http01, onlyIPv6)},
		{"a name at ::1 is refused, although it serves the answer", loopbackIsRefused(onlyLoopback, "::1 is a loopback")},
		{"::1 is also refused as a second address", loopbackIsRefused(thenLoopback, "TCP connect to")},
		{"a name is validated at its third address", issues(http01, third)},
		{"http-01 of an unknown name is a DNS problem", lookupFails(unknown, http01, "no address")},
		{"http-01 with a failing name server is a DNS problem", lookupFails(failing, http01, "name server failed")},
		{"dns-01 with a failing name server is a DNS problem", lookupFails(failing, dns01, "name server failed")},
	}
}

func (s *session) expand(location string) string {
	return strings.NewReplacer("NAME", s.name, "ADDRESS", s.web.v4.String(), "/DIR/", challengePath).Replace(location)
}

// redirectThrough leads from the challenge's URL through the locations, and
// serves the correct answer at the last. It returns every URL on the way.
func (s *session) redirectThrough(c challenge, locations ...string) []string {
	urls := []string{"http://" + s.name + challengePath + c.Token}
	for i, location := range locations {
		location = s.expand(location)
		s.web.handle(urls[i], redirect(location))
		if strings.HasPrefix(location, "/") {
			location = "http://" + s.name + location
		}
		urls = append(urls, location)
	}
	s.web.handle(urls[len(locations)], text(s.keyAuthorization(c)))
	s.web.takeRequests()
	return urls
}

func follows(locations ...string) func(*session) error {
	return func(s *session) error {
		order, c, err := s.begin(s.name, http01)
		if err != nil {
			return err
		}
		urls := s.redirectThrough(c, locations...)
		if err := s.validate(c); err != nil {
			return err
		}
		_, err = s.finalize(order, s.name)
		return errors.Join(err, sameList("requests", urls, s.web.takeRequests()))
	}
}

func refuses(location string) func(*session) error {
	return func(s *session) error {
		_, c, err := s.begin(s.name, http01)
		if err != nil {
			return err
		}
		urls := s.redirectThrough(c, location)
		return errors.Join(
			wantProblem(s.validate(c), "connection", "redirect"),
			sameList("requests", urls[:1], s.web.takeRequests()))
	}
}

func redirectLoop(s *session) error {
	_, c, err := s.begin(s.name, http01)
	if err != nil {
		return err
	}
	url := "http://" + s.name + challengePath + c.Token
	s.web.handle(url, redirect(url))
	s.web.takeRequests()
	return errors.Join(
		wantProblem(s.validate(c), "connection", "more than 3 redirects"),
		sameList("requests", slices.Repeat([]string{url}, 4), s.web.takeRequests()))
}

func silentServer(s *session) error {
	_, c, err := s.begin(s.name, http01)
	if err != nil {
		return err
	}
	s.web.handle("http://"+s.name+challengePath+c.Token, silent)
	return wantProblem(s.validate(c), "connection", "no response contained")
}

// The list of refused addresses is tested in tests/unit/acme_validation/test_probe.c. This
// shows that validation consults it, with an address of this namespace.
func loopbackIsRefused(label, detail string) func(*session) error {
	return func(s *session) error {
		_, c, err := s.begin(label+s.name, http01)
		if err != nil {
			return err
		}
		s.publish(c)
		s.web.takeRequests()
		return errors.Join(
			wantProblem(s.validate(c), "connection", detail),
			sameList("requests", nil, s.web.takeRequests()))
	}
}

func lookupFails(label, kind, detail string) func(*session) error {
	return func(s *session) error {
		_, c, err := s.begin(label+s.name, kind)
		if err != nil {
			return err
		}
		s.publish(c)
		return wantProblem(s.validate(c), "dns", detail)
	}
}
