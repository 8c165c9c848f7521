package problem

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// source is a file of the product.
type source struct {
	path  string
	files *token.FileSet
	*ast.File
}

func (s source) at(n ast.Node) string {
	return fmt.Sprintf("%s:%d", s.path, s.files.Position(n.Pos()).Line)
}

func parse(t *testing.T, path string, text []byte) source {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, text, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	return source{path, files, file}
}

// product returns the files of the catalogue, and those of the rest of the product.
func product(t *testing.T) (catalogue, rest []source) {
	t.Helper()
	root := os.DirFS("../..")
	shipped := regexp.MustCompile(`^(agent|bootstrap|cmd|discovery|internal|profiles|systemd)/.*\.go$`)
	forTests := regexp.MustCompile(`_test\.go$|^(bootstrap/judge|agent/internal/sim)/|/(cli|agent|etcd)test/`)
	err := fs.WalkDir(root, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !shipped.MatchString(path) || forTests.MatchString(path) {
			return err
		}
		text, err := fs.ReadFile(root, path)
		if strings.HasPrefix(path, "internal/problem/") {
			catalogue = append(catalogue, parse(t, path, text))
		} else {
			rest = append(rest, parse(t, path, text))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return catalogue, rest
}

// name returns an identifier or a selector as the source has it, without the brackets of a slice type; else "".
func name(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return name(e.X) + "." + e.Sel.Name
	case *ast.ArrayType:
		return name(e.Elt)
	}
	return ""
}

// firstString returns the first string literal below a node, or "".
func firstString(node ast.Node) string {
	for n := range ast.Preorder(node) {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING && literal.Value != `""` {
			text, _ := strconv.Unquote(literal.Value) // the parser has accepted it
			return text
		}
	}
	return ""
}

// templates returns the remedy of each entry, by the name that other packages use. An entry begins with its ID or code.
func templates(t *testing.T, catalogue []source) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, s := range catalogue {
		for n := range ast.Preorder(s.File) {
			spec, ok := n.(*ast.ValueSpec)
			if !ok || len(spec.Values) != 1 || !spec.Names[0].IsExported() {
				continue
			}
			call, ok := spec.Values[0].(*ast.CallExpr)
			if !ok || name(call.Fun) == "errors.New" {
				continue
			}
			class := map[string]Class{"warning": Warning, "check": Check, "refusal": Refusal}[name(call.Fun)]
			id, entry := firstString(call), "problem."+spec.Names[0].Name
			if kind := Lookup(class, id); kind != nil {
				all[entry] = kind.Remedy
			} else if i := slices.IndexFunc(causes, func(c *Cause) bool { return c.Code == id }); i >= 0 {
				all[entry] = causes[i].Advice
			} else {
				t.Errorf("%s: %s does not begin with its ID or code", s.at(spec), entry)
			}
		}
	}
	return all
}

func TestEveryEntryIsUsed(t *testing.T) {
	catalogue, rest := product(t)
	unused := templates(t, catalogue)
	for _, s := range rest {
		for n := range ast.Preorder(s.File) {
			if e, ok := n.(*ast.SelectorExpr); ok {
				delete(unused, name(e))
			}
		}
	}
	for _, s := range catalogue {
		for n := range ast.Preorder(s.File) {
			if e, ok := n.(*ast.SelectorExpr); ok {
				delete(unused, "problem."+name(e.X))
			}
		}
	}
	for entry := range unused {
		t.Errorf("the product does not use %s", entry)
	}
}

// miscounted returns the calls that give an entry more or fewer values than its remedy has placeholders. A kind's
// remedy that Because replaces at once needs none.
func miscounted(s source, templates map[string]string) (faults []string) {
	replaced := map[ast.Node]bool{}
	for n := range ast.Preorder(s.File) {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			continue
		}
		method, ok := call.Fun.(*ast.SelectorExpr)
		if !ok {
			continue
		}
		replaced[method.X] = method.Sel.Name == "Because"
		template, isEntry := templates[name(method.X)]
		before, takesValues := map[string]int{"Found": 1, "Refuses": 1, "Err": 1, "Remedy": 0}[method.Sel.Name]
		if !isEntry || !takesValues {
			continue
		}
		got, want := len(call.Args)-before, len(slices.Compact(slices.Sorted(slices.Values(
			placeholder.FindAllString(template, -1)))))
		if call.Ellipsis.IsValid() || got != want && !(replaced[call] && got == 0) {
			faults = append(faults, fmt.Sprintf("%s: %s takes %d values, each as an argument, and gets %d", s.at(call),
				name(method.X), want, got))
		}
	}
	return faults
}

func TestEveryPlaceholderGetsAValue(t *testing.T) {
	catalogue, rest := product(t)
	all := templates(t, catalogue)
	for _, s := range rest {
		for _, fault := range miscounted(s, all) {
			t.Error(fault)
		}
	}
}

// carriers copy a problem's fields from one type to another, or grade what another version has sent.
var carriers = []string{
	"bootstrap/decide_action.go advise",
	"bootstrap/status_outage.go advise",
	"agent/doctor/doctor.go FindingAt",
	"agent/doctor/warnings.go findingOf",
}

// handMade returns the places that make a problem, a grade or a remedy without the catalogue.
func handMade(s source) (faults []string) {
	types := []string{"doctor.Finding", "problem.Problem", "problem.Kind", "problem.Cause"}
	field := func(e ast.Expr) string { return name(e)[strings.LastIndex(name(e), ".")+1:] }
	isGrade := func(e ast.Expr) bool {
		return firstString(e) != "" || slices.Contains([]string{"Broken", "Weak", "Unknown", "Fine"}, field(e))
	}
	// The decision sets a hint only through advise, which also records the cause. The commands word the hints of usage
	// and I/O errors themselves.
	isHint := func(to, from ast.Expr) bool {
		return field(to) == "Hint" && (s.Name.Name == "bootstrap" || !strings.HasPrefix(s.path, "cmd/") && firstString(from) != "")
	}
	for _, declaration := range s.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok && slices.Contains(carriers, s.path+" "+f.Name.Name) {
			continue
		}
		for n := range ast.Preorder(declaration) {
			made := false
			switch n := n.(type) {
			case *ast.CompositeLit:
				if slices.Contains(types, name(n.Type)) || slices.Contains(types, s.Name.Name+"."+name(n.Type)) {
					_, isList := n.Type.(*ast.ArrayType)
					made = slices.ContainsFunc(n.Elts, func(e ast.Expr) bool {
						element, isLiteral := e.(*ast.CompositeLit)
						return !isList || isLiteral && len(element.Elts) > 0
					})
				}
			case *ast.AssignStmt:
				for i, to := range n.Lhs {
					from := n.Rhs[min(i, len(n.Rhs)-1)]
					made = made || field(to) == "Grade" && isGrade(from) || field(to) == "Help" && firstString(from) != "" ||
						isHint(to, from)
				}
			case *ast.KeyValueExpr:
				made = isHint(n.Key, n.Value)
			case *ast.CallExpr:
				made = !strings.HasPrefix(s.path, "cmd/") &&
					(name(n.Fun) == "problem.Hint" || name(n.Fun) == "problem.Note" && firstString(n) != "")
			}
			if made {
				faults = append(faults, s.at(n)+": take this from an entry in internal/problem")
			}
		}
	}
	return faults
}

func TestOnlyTheCatalogueMakesProblems(t *testing.T) {
	_, rest := product(t)
	for _, s := range rest {
		for _, fault := range handMade(s) {
			t.Error(fault)
		}
	}
}

func TestMisuseIsFound(t *testing.T) {
	entries := map[string]string{"problem.Two": "{A} and {B}, then {A}"}
	for statement, want := range map[string]int{
		`problem.Two.Found("fault", a, b)`:               0,
		`problem.Two.Found("fault", a)`:                  1,
		`problem.Two.Found("fault").Because(r)`:          0,
		`problem.Two.Found("fault").Then(r)`:             1,
		`problem.Two.Remedy(a, b, c)`:                    1,
		`problem.Two.Remedy(a, rest...)`:                 1,
		`problem.Two.Refuses("fault", a)`:                1,
		`problem.Two.Err("fault", a)`:                    1,
		`_ = []Finding{FindingAt(nil, p)}`:               0,
		`_ = problem.Problem{}`:                          0,
		`_ = Finding{Check: "fan"}`:                      1,
		`_ = []problem.Problem{{ID: "fan"}}`:             1,
		`f.Grade = Weak`:                                 1,
		`all[i].Check, all[i].Grade = f.Check, "weak"`:   1,
		`a.Hint += "; clean the fan"`:                    1,
		`_ = Decision{Hint: "clean the fan"}`:            1,
		`_ = Reply{Hint: d.Hint}`:                        0,
		`all[i].Grade = f.Grade`:                         0,
		`f.Help = append(f.Help, "clean the fan")`:       1,
		`p.Because(problem.Note(r.Hint))`:                0,
		`p.Because(problem.Note("clean the fan of "+b))`: 1,
	} {
		s := parse(t, "f.go", []byte("package doctor\nfunc f() { "+statement+" }"))
		if got := append(miscounted(s, entries), handMade(s)...); len(got) != want {
			t.Errorf("%s: got %q, want %d faults", statement, got, want)
		}
	}
}
