package proxy

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"reflect"
	"strings"
	"testing"
	"time"

	"muster/agent/endpoint"
	"muster/bootstrap/etcd"
)

var none, a1, b1, c2, d2, e3 = cluster{}, cluster{"a", 1}, cluster{"b", 1}, cluster{"c", 2}, cluster{"d", 2},
	cluster{"e", 3}

// answered gives the answers the addresses A, B and so on.
func answered(list ...answer) answers {
	all := answers{}
	for i, a := range list {
		a.at = string(rune('A' + i))
		all[a.at] = a
	}
	return all
}

func of(c cluster, voters ...string) answer { return answer{cluster: c, voters: voters} }

func TestMembers(t *testing.T) {
	got, voters := answered(of(a1, "C", "D"), of(b1, "B", "E"), answer{cluster: a1, err: etcd.ErrHungUp}).members(a1)
	if !reflect.DeepEqual(got, endpoint.Members{Others: []string{"A"}, Foreign: []string{"B"}}) ||
		strings.Join(voters, "") != "ACD" {
		t.Errorf("%+v with the voters %v", got, voters)
	}
}

func TestFailedVoters(t *testing.T) {
	failed := answer{err: context.DeadlineExceeded}
	all := answered(of(a1), failed, of(b1), failed)
	voters := []string{"A", "B", "C", "never polled"}
	if got := all.failedVoters(pin{cluster: a1, voters: voters}); strings.Join(got, "") != "B" {
		t.Errorf("%q, want only B", got)
	}
	if got := all.failedVoters(pin{voters: voters}); len(got) > 0 {
		t.Errorf("without a pinned cluster: %q", got)
	}
}

func TestTrouble(t *testing.T) {
	end := time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)
	issuedBy := func(fleet string) *x509.Certificate {
		return &x509.Certificate{Issuer: pkix.Name{CommonName: fleet}, NotAfter: end}
	}
	untrusted := func(fleet string) answer {
		return answer{err: &tls.CertificateVerificationError{UnverifiedCertificates: []*x509.Certificate{issuedBy(fleet)}}}
	}
	hungUp := answer{err: etcd.ErrHungUp}
	for want, c := range map[string]struct {
		pinned cluster
		all    answers
		after  time.Duration
	}{
		"expired on 2030-01-02":        {a1, answered(hungUp), time.Second},
		"A rejects the certificate":    {a1, answered(hungUp, of(b1)), 0},
		"A serves a different cluster": {a1, answered(of(b1), untrusted("lab")), 0},
		"two clusters":                 {none, answered(of(a1), of(b1)), 0},
		"A uses a different secret":    {a1, answered(untrusted("lab")), 0},
		"cannot reach any voter":       {a1, answered(untrusted("shop"), answer{err: context.DeadlineExceeded}), 0},
	} {
		if got := c.all.trouble(c.pinned, issuedBy("lab"), end.Add(c.after), "file"); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
