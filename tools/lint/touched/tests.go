package main

import (
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"path"
	"slices"
	"strings"
)

// changedTests returns the names of the new and changed tests, by directory. before and after return
// a file's content, or nil if it does not exist. A test that has only moved to a different file, or
// whose layout or comments differ, has not changed.
func changedTests(changed []string, before, after func(file string) []byte) map[string][]string {
	changed = slices.DeleteFunc(slices.Clone(changed), func(file string) bool {
		return !strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/")
	})
	old := map[string]bool{}
	for _, file := range changed {
		for _, code := range testsIn(before(file)) {
			old[code] = true
		}
	}
	byDir := map[string][]string{}
	for _, file := range changed {
		for name, code := range testsIn(after(file)) {
			if !old[code] {
				byDir[path.Dir(file)] = append(byDir[path.Dir(file)], name)
			}
		}
	}
	for _, names := range byDir {
		slices.Sort(names)
	}
	return byDir
}

// testsIn returns the tokens of each test in a file, by the test's name. It leaves syntax errors to the compiler.
func testsIn(source []byte) map[string]string {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", string(source), parser.SkipObjectResolution)
	if err != nil {
		return nil
	}
	tests := map[string]string{}
	for _, declaration := range file.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok && f.Recv == nil && strings.HasPrefix(f.Name.Name, "Test") && f.Name.Name != "TestMain" {
			tests[f.Name.Name] = tokens(source[files.Position(f.Pos()).Offset:files.Position(f.End()).Offset])
		}
	}
	return tests
}

// tokens returns code without white space and comments, and without the separators that line breaks bring.
func tokens(code []byte) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(code)), code, nil, 0)
	var all strings.Builder
	for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
		if kind != token.SEMICOLON && kind != token.COMMA {
			all.WriteString(kind.String() + literal + " ")
		}
	}
	return all.String()
}
