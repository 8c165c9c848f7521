package doctor

import "slices"

// weakWarning reports whether a warning is graded Weak. All others are Broken.
func weakWarning(id string) bool {
	return slices.Contains([]string{
		"archive",
		"backup/medium",
		"disk/errors",
		"disk/fixed",
		"disk/run",
		"disk/slow",
		"environment",
		"flapping",
		"link/loss",
		"local-endpoint",
		"memory",
		"memory/clients",
		"memory/data",
		"memory/keys",
		"memory/leases",
		"memory/quota",
		"memory/revisions",
		"memory/standby",
		"never-vote",
		"page",
		"power",
		"profile/conflict",
		"profile/edited",
		"profile/open",
		"profile/unknown-key",
		"profile/unusable",
		"quota",
		"reboot/automatic",
		"reboot/required",
		"restore/lacks",
		"rollout/confirm",
		"rollout/declined",
		"rollout/failed",
		"rollout/kept",
		"rollout/unable",
		"settings",
		"snapshot",
		"space",
		"unsure-writes",
		"version",
	}, id)
}
