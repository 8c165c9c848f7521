package problem

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"testing"
)

var (
	search   = regexp.MustCompile(`^strings\.(Contains|HasPrefix|HasSuffix|Cut|CutPrefix|CutSuffix|Index)$`)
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

func TestOneFileReadsSentences(t *testing.T) {
	_, rest := product(t)
	for _, s := range rest {
		if s.path != "internal/older/older.go" {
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
