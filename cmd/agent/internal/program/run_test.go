package program

import (
	"errors"
	"strings"
	"testing"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/internal/wording"
)

func TestOnlyARemedyExplainsAFailure(t *testing.T) {
	if !unexplained(exit.Of(errors.New("somebody has run `agent leave`"))) {
		t.Error("a mention of a command counts as a next step")
	}
	f := exit.Of(problem.CertificateNames.Remedy().For(errors.New("`agent cert issue` has issued none")))
	var out strings.Builder
	f.Print(&out, wording.Reader{Profile: "lab.yaml"})
	const want = "agent: `agent cert issue` has issued none\n  hint: run `agent cert list --profile lab.yaml` to see the names\n"
	if unexplained(f) || out.String() != want {
		t.Errorf("unexplained: %v\n%s", unexplained(f), out.String())
	}
}
