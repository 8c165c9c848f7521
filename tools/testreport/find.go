package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"muster/internal/testtier"
)

// scenario is a top-level test.
type scenario struct {
	dir, name string
	// long and extended say whether it calls testtier.Long or testtier.Extended unconditionally.
	long, extended bool
	// timed says whether it calls testtier.Timed at all.
	timed bool
}

// due reports whether the scenario belongs to the tier that the environment selects. If the caller has named some
// scenarios, the extended ones among them count as long.
func (s scenario) due(named bool) bool {
	switch {
	case testtier.Measuring() && !s.timed:
		return false
	case os.Getenv(testtier.ExtendedEnv) != "":
		return s.extended
	case s.extended:
		return named && testtier.IsLong()
	}
	return !s.long || testtier.IsLong()
}

func (s scenario) String() string { return filepath.Base(s.dir) + " " + s.name }

// weight says how much of the machine a scenario takes. A board with its own systemd takes more than one with only an
// agent. Those scenarios also all wait for the same downloads and builds, which makes the machine look idle. Many of the
// extended ones go on to run PostgreSQL or Kubernetes on every board, and three such fleets are all that two slow cores
// can carry. With more, Patroni's requests to etcd time out, and a database has no primary for minutes.
func (s scenario) weight() int {
	switch {
	case filepath.Base(s.dir) != "containers":
		return 1
	case s.extended:
		return 6
	}
	return 3
}

// findScenarios reads the tests of packages from their source. That saves starting those which would only skip.
func findScenarios(dirs []string) ([]scenario, error) {
	var found []scenario
	for _, dir := range dirs {
		files, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
		if err != nil {
			return nil, err
		}
		for _, name := range files {
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
			for _, declaration := range file.Decls {
				f, isFunc := declaration.(*ast.FuncDecl)
				timed := calls(declaration, "Timed")
				switch {
				case isFunc && f.Recv == nil && strings.HasPrefix(f.Name.Name, "Test") && f.Name.Name != "TestMain":
					found = append(found, scenario{dir, f.Name.Name, declares(f, "Long"), declares(f, "Extended"), timed})
				case timed:
					return nil, fmt.Errorf("%s: call testtier.Timed in the test function, or make speed cannot find it", name)
				}
			}
		}
	}
	return found, nil
}

// declares reports whether a test calls a function of package testtier unconditionally.
func declares(test *ast.FuncDecl, function string) bool {
	return slices.ContainsFunc(test.Body.List, func(statement ast.Stmt) bool {
		plain, ok := statement.(*ast.ExprStmt)
		if !ok {
			return false
		}
		call, ok := plain.X.(*ast.CallExpr)
		return ok && names(call.Fun, function)
	})
}

// calls reports whether a function of package testtier is used anywhere below the node.
func calls(node ast.Node, function string) bool {
	for n := range ast.Preorder(node) {
		if names(n, function) {
			return true
		}
	}
	return false
}

func names(node ast.Node, function string) bool {
	selector, ok := node.(*ast.SelectorExpr)
	return ok && selector.Sel.Name == function && fmt.Sprint(selector.X) == "testtier"
}
