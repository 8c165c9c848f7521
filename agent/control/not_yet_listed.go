package control

import (
	"slices"
	"strings"

	"muster/internal/problem"
)

// notYetListed grades the warnings that have no entry in the catalogue yet.
func notYetListed(id string) (problem.Grade, problem.Scope) {
	grade, scope := problem.Broken, problem.OfBoard
	if slices.Contains(strings.Fields(`archive backup/medium disk/errors disk/fixed disk/run disk/slow environment flapping link/loss local-endpoint memory memory/clients memory/data memory/keys memory/leases memory/quota memory/revisions memory/standby never-vote page power profile/conflict profile/edited profile/open profile/unknown-key profile/unusable quota reboot/automatic reboot/required restore/lacks rollout/confirm rollout/declined rollout/failed rollout/kept rollout/unable settings snapshot space unsure-writes version`), id) {
		grade = problem.Weak
	}
	if strings.HasPrefix(id, "memory/") || slices.Contains([]string{"alarm/space", "alarm/corrupt", "space",
		"secret", "flapping", "downgrade", "member/unstarted"}, id) {
		scope = problem.OfCluster
	}
	return grade, scope
}
