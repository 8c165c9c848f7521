package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"
)

// TestTypesOfTheAgentStaySmall keeps package agent from growing back into one type in which every line may touch
// everything. A type that fails here has a part that wants a name of its own.
func TestTypesOfTheAgentStaySmall(t *testing.T) {
	const mostFields, mostMethods = 20, 30
	fields, methods := countMembers(t, filepath.Join("..", "..", "agent"))
	if fields["Agent"] == 0 || methods["Agent"] == 0 {
		t.Fatalf("type Agent was not found: %v, %v", fields, methods)
	}
	for name, n := range fields {
		if n > mostFields {
			t.Errorf("type %s has %d fields, want %d at most", name, n, mostFields)
		}
	}
	for name, n := range methods {
		if n > mostMethods {
			t.Errorf("type %s has %d methods, want %d at most", name, n, mostMethods)
		}
	}
}

// countMembers counts by the name of their type the fields and methods of a package, without its tests.
func countMembers(t *testing.T, dir string) (fields, methods map[string]int) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	fields, methods = map[string]int{}, map[string]int{}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.TypeSpec:
				if s, ok := node.Type.(*ast.StructType); ok {
					fields[node.Name.Name] = s.Fields.NumFields()
				}
			case *ast.FuncDecl:
				if node.Recv != nil {
					methods[strings.TrimPrefix(types.ExprString(node.Recv.List[0].Type), "*")]++
				}
			}
		}
	}
	return fields, methods
}
