package problem

import (
	"go/ast"
	"go/token"
	"regexp"
	"testing"
)

var advice = regexp.MustCompile("; .*`(agent|systemctl) ")

// ownAdvice returns the strings that name a command after a fault. A line of the log is no problem of the catalogue.
func ownAdvice(s source) (faults []string) {
	var joined func(ast.Node) string
	joined = func(n ast.Node) string {
		if sum, ok := n.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
			return joined(sum.X) + joined(sum.Y)
		} else if _, ok := n.(*ast.BasicLit); ok {
			return firstString(n)
		}
		return ""
	}
	ast.Inspect(s.File, func(n ast.Node) bool {
		if advice.MatchString(joined(n)) {
			faults = append(faults, s.at(n)+": take this remedy from an entry in internal/problem")
			return false
		}
		call, ok := n.(*ast.CallExpr)
		return !ok || name(call.Fun) != ".Msg"
	})
	return faults
}

// The commands word their own usage and I/O errors, the profile its syntax errors, and a member its answers to clients.
func TestFaultsCarryNoRemedyOfTheirOwn(t *testing.T) {
	exempt := regexp.MustCompile(`^(cmd|profiles|bootstrap/etcd/internal/admission)/`)
	_, rest := product(t)
	for _, s := range rest {
		if !exempt.MatchString(s.path) {
			for _, fault := range ownAdvice(s) {
				t.Error(fault)
			}
		}
	}
	for expression, want := range map[string]int{
		"errors.New(\"no member answers; \" + \"run `agent doctor`\")": 1,
		"errors.New(\"`agent yield` does not help here\")":             0,
		"log.Warn().Msg(\"it is ignored; run `agent join`\")":          0,
	} {
		if got := ownAdvice(parse(t, "f.go", []byte("package p\nvar _ = "+expression))); len(got) != want {
			t.Errorf("%s: got %q, want %d faults", expression, got, want)
		}
	}
}
