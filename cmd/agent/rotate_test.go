package main

import (
	"strings"
	"testing"

	"muster/agent/control"
)

// An older agent marks no certificate as made with the former secret, so no mark does not mean that none ends.
func TestRotateFinish_PromisesNothingWithoutMarks(t *testing.T) {
	got := formerCertificates(control.Secret{Phase: control.SecretNext}, []control.Certificate{{Name: "web"}}, testNow)
	if strings.Contains(got, "No listed") || !strings.Contains(got, "copy of a board's certificate") {
		t.Error(got)
	}
}

func TestFinishDoesNotListWhatTheBoardsRenew(t *testing.T) {
	got := formerCertificates(control.Secret{Phase: control.SecretNext},
		[]control.Certificate{{Name: "patroni", Kept: true, Former: true}, {Name: "web", Former: true}}, testNow)
	if strings.Contains(got, "patroni") || !strings.Contains(got, "web") {
		t.Error(got)
	}
}
