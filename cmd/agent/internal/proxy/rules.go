package proxy

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"muster/agent/endpoint"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/via"
)

// cluster identifies one cluster of a fleet. The zero value means that it is not known.
type cluster struct {
	id         string
	generation uint64
}

func (c cluster) String() string { return fmt.Sprintf("%s (generation %d)", c.id, c.generation) }

// answer is the result of a poll. A member without a quorum gives an error.
type answer struct {
	at       string // host:port
	cluster  cluster
	revision int64
	voters   []string
	err      error
}

// answers are the latest ones by address.
type answers map[string]answer

// members classifies the addresses for the endpoint, and returns the voters that the pinned cluster lists.
func (all answers) members(pinned cluster) (m endpoint.Members, voters []string) {
	for _, at := range slices.Sorted(maps.Keys(all)) {
		switch a := all[at]; {
		case a.err != nil:
		case a.cluster == pinned:
			m.Others, voters = append(m.Others, at), append(voters, a.voters...)
		default:
			m.Foreign = append(m.Foreign, at)
		}
	}
	// A member behind NAT answers at another address than it lists.
	voters = append(voters, m.Others...)
	slices.Sort(voters)
	return m, slices.Compact(voters)
}

// failedVoters returns the pinned cluster's voters whose polls fail. A poll needs a quorum, but a voter without one
// still answers serializable reads. Whether it belongs to the pinned cluster is verified for each connection.
func (all answers) failedVoters(pinned pin) (failed []string) {
	if pinned.id == "" {
		return nil
	}
	for _, at := range pinned.voters {
		if all[at].err != nil {
			failed = append(failed, at)
		}
	}
	return failed
}

// Reissue is the remedy for a certificate that does not work. A revocation removes the roles too.
const Reissue = `run "agent cert issue NAME --out DIR" on a board, and copy that directory to this computer. If the ` +
	"previous certificate was issued with --role (access to keys) or --gateway (JSON over HTTP), repeat those flags"

// trouble says why no member serves, and what helps. memory is the file that holds the pin.
func (all answers) trouble(pinned cluster, cert *x509.Certificate, now time.Time, memory string) string {
	var foreign, refusing, untrusted answer
	var ssh *via.Error
	for _, at := range slices.Sorted(maps.Keys(all)) {
		a := all[at]
		unverified, _ := errors.AsType[*tls.CertificateVerificationError](a.err)
		broken, _ := errors.AsType[*via.Error](a.err)
		switch {
		case broken != nil:
			ssh = broken
		case a.err == nil:
			foreign = a
		case errors.Is(a.err, etcd.ErrHungUp):
			refusing = a
		case unverified != nil && unverified.UnverifiedCertificates[0].Issuer.CommonName == cert.Issuer.CommonName:
			untrusted = a
		}
	}
	switch {
	case now.After(cert.NotAfter):
		return fmt.Sprintf("the proxy cannot connect, because the certificate expired on %s. To get a new one, %s",
			cert.NotAfter.Format(time.DateOnly), Reissue)
	case refusing.at != "":
		return fmt.Sprintf("%s rejects the certificate, which has probably been revoked. To get a new one, %s",
			refusing.at, Reissue)
	case foreign.at != "" && pinned.id == "":
		return "two clusters of this fleet respond, and the certificate directory does not say which one to use, so " +
			"the proxy uses neither. Switch the wrong one off. Or, in the right cluster, " + Reissue
	case foreign.at != "":
		return fmt.Sprintf("cluster %s does not respond, and %s serves a different cluster, %s. The proxy keeps "+
			"waiting for the first. To switch to that second cluster, remove %s, %s",
			pinned, foreign.at, foreign.cluster, memory, Reissue)
	case untrusted.at != "":
		return fmt.Sprintf("%s uses a different secret. If it is a board of this fleet, a secret rotation has "+
			"invalidated the certificate. To get a new one, %s", untrusted.at, Reissue)
	case ssh != nil:
		return fmt.Sprintf("%v. The proxy keeps trying. Check that you can log in to that host with ssh, and that it "+
			"allows TCP forwarding to the boards", ssh)
	}
	return `cannot reach any voter that has a quorum. The proxy keeps trying. Run "agent status" on a board. If the ` +
		"cluster is healthy, restart the proxy and give a voter's address with --seed"
}
