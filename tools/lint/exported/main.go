// Command exported prints every name that other programs can use in some packages, with the fields
// and methods of their types. It reads the import paths and the files of `go list -export`.
package main

import (
	"bufio"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"slices"
	"strings"
)

func main() {
	compiled := map[string]string{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		path, file, _ := strings.Cut(lines.Text(), " ")
		compiled[path] = file
	}
	packages := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(compiled[path])
	})
	var names []string
	for path := range compiled {
		if slices.Contains(strings.Split(path, "/"), "internal") {
			continue
		}
		pkg, err := packages.Import(path)
		if err != nil {
			log.Fatal(err)
		}
		names = append(names, namesIn(pkg)...)
	}
	slices.Sort(names)
	fmt.Println(strings.Join(slices.Compact(names), "\n"))
}

func namesIn(pkg *types.Package) (names []string) {
	for _, name := range pkg.Scope().Names() {
		if !token.IsExported(name) {
			continue
		}
		names = append(names, pkg.Path()+"."+name)
		if declared, ok := pkg.Scope().Lookup(name).(*types.TypeName); ok {
			for _, member := range append(methodsOf(declared.Type()), fieldsOf(declared.Type())...) {
				names = append(names, pkg.Path()+"."+name+"."+member)
			}
		}
	}
	return names
}

func methodsOf(t types.Type) (names []string) {
	if !types.IsInterface(t) {
		t = types.NewPointer(t)
	}
	for method := range types.NewMethodSet(t).Methods() {
		if method.Obj().Exported() {
			names = append(names, method.Obj().Name())
		}
	}
	return names
}

// fieldsOf includes the fields that have no other name: those of embedded unexported types, and of
// structs without a name.
func fieldsOf(t types.Type) (names []string) {
	switch t := t.Underlying().(type) {
	case *types.Pointer:
		return fieldsOf(t.Elem())
	case *types.Struct:
		for field := range t.Fields() {
			switch {
			case field.Exported():
				names = append(names, field.Name())
				for _, inner := range unnamedFieldsOf(field.Type()) {
					names = append(names, field.Name()+"."+inner)
				}
			case field.Embedded():
				names = append(names, fieldsOf(field.Type())...)
			}
		}
	}
	return names
}

func unnamedFieldsOf(t types.Type) []string {
	switch t := t.(type) {
	case *types.Struct:
		return fieldsOf(t)
	case interface{ Elem() types.Type }:
		return unnamedFieldsOf(t.Elem())
	}
	return nil
}
