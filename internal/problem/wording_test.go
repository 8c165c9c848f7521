package problem

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	search   = regexp.MustCompile(`^strings\.(Contains|HasPrefix|HasSuffix|Cut|CutPrefix|CutSuffix|Index|Replace|ReplaceAll)$`)
	sentence = regexp.MustCompile(`(^|\.)([Ww]hy|[Hh]int|[Hh]elp|[Ff]ault|[Rr]emedy|Text|Message)$`)
)

// searchesForWords returns the places that look for fixed words in a sentence for the owner.
func searchesForWords(s source) (faults []string) {
	isLiteral := func(e ast.Expr) bool { l, ok := e.(*ast.BasicLit); return ok && l.Value != `""` }
	isSentence := func(e ast.Expr) bool {
		if call, ok := e.(*ast.CallExpr); ok {
			e = call.Fun
		}
		return sentence.MatchString(name(e))
	}
	for n := range ast.Preorder(s.File) {
		var operands []ast.Expr
		if call, ok := n.(*ast.CallExpr); ok && search.MatchString(name(call.Fun)) {
			operands = call.Args
		} else if b, ok := n.(*ast.BinaryExpr); ok && (b.Op == token.EQL || b.Op == token.NEQ) {
			operands = []ast.Expr{b.X, b.Y}
		}
		if slices.ContainsFunc(operands, isSentence) && slices.ContainsFunc(operands, isLiteral) {
			faults = append(faults, s.at(n)+": decide by a field; only internal/older reads sentences")
		}
	}
	return faults
}

func TestOnePackageReadsSentences(t *testing.T) {
	_, rest := product(t)
	for _, s := range rest {
		if !strings.HasPrefix(s.path, "internal/older/") {
			for _, fault := range searchesForWords(s) {
				t.Error(fault)
			}
		}
	}
	for expression, want := range map[string]int{
		`strings.HasPrefix(s.Message(), "muster:")`: 1,
		`strings.Contains(a.Hint, "agent recover")`: 1,
		`why == "it is off"`:                        1,
		`w.Fault != ""`:                             0,
		`a.Text == b.Text`:                          0,
		`strings.HasPrefix(url, "https:")`:          0,
	} {
		if got := searchesForWords(parse(t, "f.go", []byte("package p\nvar _ = "+expression))); len(got) != want {
			t.Errorf("%s: got %q, want %d faults", expression, got, want)
		}
	}
}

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
