package api

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// In a container, the next agent has the process ID of the one that was killed.
func TestListenAtReplacesALeftover(t *testing.T) {
	t.Chdir(t.TempDir()) // a socket's path must be short
	if err := os.WriteFile(fmt.Sprintf(".agent.%d", os.Getpid()), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	l, err := listenAt("agent.sock", 0o660)
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
}

func TestDaemonHasEveryOptionalInterface(t *testing.T) {
	parse := func(path string) *ast.File {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		return file
	}
	checked := map[string]bool{}
	for n := range ast.Preorder(parse("sockets.go")) {
		if spec, ok := n.(*ast.TypeSpec); ok && spec.Name.Name == "daemon" {
			for _, embedded := range spec.Type.(*ast.InterfaceType).Methods.List {
				checked[types.ExprString(embedded.Type)] = true
			}
		}
	}
	var asserted []ast.Expr
	paths, _ := filepath.Glob("../../control/*.go")
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		for n := range ast.Preorder(parse(path)) {
			switch n := n.(type) {
			case *ast.TypeAssertExpr:
				if _, pointer := n.Type.(*ast.StarExpr); n.Type != nil && !pointer { // a pointer is no interface
					asserted = append(asserted, n.Type)
				}
			case *ast.TypeSwitchStmt:
				for _, clause := range n.Body.List {
					asserted = append(asserted, clause.(*ast.CaseClause).List...)
				}
			}
		}
	}
	if len(asserted) == 0 {
		t.Fatal("found no type assertion in package control")
	}
	for _, a := range asserted {
		if name := "control." + types.ExprString(a); !checked[name] {
			t.Errorf("add %s to the interface daemon, so that the compiler checks it", name)
		}
	}
}
