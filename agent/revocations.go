package agent

import (
	"slices"

	"muster/agent/applications"
	"muster/agent/internal/peer"
	"muster/agent/internal/supervisor"
)

// applyRevocations closes the connections of revoked certificates and shares the register with peers.
func (f *fleet) applyRevocations(child *supervisor.Etcd) {
	known, refused := f.issuer.Known()
	child.CutRevoked(refused)
	if f.peers.gossip != nil && !slices.Equal(known, f.agree.certificates) {
		f.agree.certificates = known
		f.router.Offer(certificatesRecord, known)
	}
}

const certificatesRecord peer.Record[applications.Register] = "certificates"

// hearCertificates merges another board's register.
func (a *Agent) hearCertificates(heard applications.Register) {
	if len(heard) == 0 {
		return
	}
	if err := a.fleet.issuer.Hear(heard); err != nil {
		a.board.log.Error().Err(err).Msg("could not update the list of certificates, will retry. Until then, this " +
			"board may still accept a revoked certificate. If this repeats, check this board's disk")
	}
	a.fleet.applyRevocations(a.etcd)
}
