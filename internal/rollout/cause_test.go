package rollout

import "testing"

func TestEvidenceOfFailuresStoredWithoutACause(t *testing.T) {
	const late = "not healthy within 5m0s: "
	for why, want := range map[string]Evidence{
		"the installation was interrupted":                                 NoEvidence,
		"dpkg failed: no space":                                            NoEvidence,
		"version 1.0 was installed during the check":                       NoEvidence,
		"after its restart the agent runs version 1.0":                     NoEvidence,
		"it had failed on s2: it crashed 3 times":                          NoEvidence,
		"the board started 3 times before it was found healthy":            Doubtful,
		"the disk takes no writes":                                         Doubtful,
		"the agent has ended the health check":                             Doubtful,
		"words that no release has used":                                   Doubtful,
		"":                                                                 Doubtful,
		late + "no quorum of the cluster answers it":                       Doubtful,
		late + `its state is "starting"`:                                   Doubtful,
		late + "it must stay healthy for 2m0s":                             Doubtful,
		late + "the check http://localhost/ answers 500":                   Conclusive,
		"its agent did not answer for 20s, and systemd could not start it": Conclusive,
		"its agent did not answer, and the owner took it back":             Conclusive,
		"it crashed 3 times":                                               Conclusive,
		"the agent started 3 times before it was found healthy":            Conclusive,
		"it cannot restore a snapshot: bad page":                           Conclusive,
	} {
		if got := (Failure{Change: upgrade, Board: "s1", Why: why}).Against(upgrade.To); got != want {
			t.Errorf("%q has grade %d, want %d", why, got, want)
		}
	}
}

// A rollout.json that was stored up to 0.2.0 has only the text of a failure.
func TestCausesOfStoredTexts(t *testing.T) {
	for why, want := range map[string]Cause{
		"it had failed on s2: it crashed 3 times": CauseFailedElsewhere,
		"dpkg failed: no space":                   CauseInstall,
		"the board started 3 times":               CausePower,
		"the disk takes no writes":                CauseDisk,
		"its member has no leader":                CauseCluster,
		"it must stay healthy for 2m0s":           CauseUnknown,
		"it crashed 3 times":                      CauseChange,
		"words that no release has used":          CauseUnknown,
	} {
		if got := ReasonOf("", why).Cause; got != want {
			t.Errorf("%q has cause %q, want %q", why, got, want)
		}
	}
}

func TestAStoredCauseHoldsOnlyForItsText(t *testing.T) {
	f := FailureOf(upgrade, "s1", Reason{CauseCrash, "it crashed 3 times"})
	if got := f.Reason().Cause; got != CauseCrash {
		t.Errorf("the cause is %q", got)
	}
	if f.Why = WhyInterrupted; f.Reason().Cause != CauseInstall {
		t.Errorf("after the stored text has changed, the cause is %q", f.Reason().Cause)
	}
	if got := FailureOf(upgrade, "s1", Reason{"novel", "it crashed 3 times"}).Against(upgrade.To); got != Doubtful {
		t.Errorf("the cause of a newer version has grade %d", got)
	}
}

func TestACauseOutlivesAMergeWithACopyThatLacksIt(t *testing.T) {
	with := Journal{}.WithBadPackage(upgrade, "s1", "a", Reason{CauseCrash, "it crashed 3 times"})
	without := Journal{}.WithFailure(Failure{Change: upgrade, Board: "s1", Why: "it crashed 3 times"})
	if !with.Merge(without).Equal(with) || !without.Merge(with).Equal(with) || with.Tag() != without.Tag() {
		t.Errorf("%+v and %+v do not agree on the first", with, without)
	}
}
