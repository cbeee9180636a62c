package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"strings"
	"testing"
)

func TestTheStoresTestsLinkNeitherProtectNorOps(t *testing.T) {
	code, seen := importsOfModule(t, false), map[string]bool{}
	var follow func(imports []imported)
	follow = func(imports []imported) {
		for _, imp := range imports {
			switch pkg, ours := strings.CutPrefix(imp.path, module+"/"); {
			case ours && within(pkg, []string{"protect", "ops"}):
				t.Errorf("%s links %s into the tests of auth or store; move the test to that floor", imp.place, pkg)
			case ours && !seen[pkg]:
				seen[pkg] = true
				follow(code[pkg])
			}
		}
	}
	for pkg, imports := range importsOfModule(t, true) {
		if within(pkg, []string{"auth", "store"}) {
			follow(imports)
		}
	}
	if !seen["store/tokens"] {
		t.Error("found no test of the store")
	}
}

func TestAFeatureStaysSmallEnoughToRead(t *testing.T) {
	const maxLines, maxMethods = 8000, 120
	for pkg := range importsOfModule(t, false) {
		if !within(pkg, []string{"auth", "store", "protect", "ops"}) {
			continue
		}
		lines, methods := measure(t, pkg)
		if lines > maxLines {
			t.Errorf("%s has %d lines, and may have %d: split it", pkg, lines, maxLines)
		}
		for receiver, count := range methods {
			if count > maxMethods {
				t.Errorf("%s.%s has %d methods, and may have %d: split it", pkg, receiver, count, maxMethods)
			}
		}
	}
}

// measure counts the lines of a package without its tests, and the methods of each type.
func measure(t *testing.T, pkg string) (lines int, methods map[string]int) {
	t.Helper()
	names, err := fs.Glob(repository, pkg+"/*.go")
	if err != nil {
		t.Fatal(err)
	}
	methods = map[string]int{}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		source := read(t, repository, name)
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		lines += strings.Count(source, "\n")
		for _, decl := range file.Decls {
			if f, is := decl.(*ast.FuncDecl); is && f.Recv != nil {
				methods[strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*")]++
			}
		}
	}
	return lines, methods
}
