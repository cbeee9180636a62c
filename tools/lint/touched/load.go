package main

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// repository has the packages of all modules, by directory.
type repository struct{ packages map[string]*pkg }

type pkg struct {
	module   string   // its directory
	imports  []string // directories, without the imports of tests
	texts    []string // all string literals, with the paths of all imports
	embeds   bool
	hasTests bool
}

func load(root fs.FS) (repository, error) {
	repo := repository{map[string]*pkg{}}
	return repo, fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && (name == "bin" || entry.Name() == "testdata" || strings.ContainsAny(entry.Name()[:1], "._")):
			return fs.SkipDir
		case path.Ext(name) != ".go":
			return nil
		}
		dir := path.Dir(name)
		if repo.packages[dir] == nil {
			repo.packages[dir] = &pkg{module: moduleOf(root, dir)}
		}
		source, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}
		return repo.packages[dir].add(name, source)
	})
}

func moduleOf(root fs.FS, dir string) string {
	if _, err := fs.Stat(root, path.Join(dir, "go.mod")); err == nil || dir == "." {
		return dir
	}
	return moduleOf(root, path.Dir(dir))
}

func (p *pkg) add(name string, source []byte) error {
	file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for node := range ast.Preorder(file) {
		if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value)
			p.texts = append(p.texts, text)
		}
	}
	if strings.HasSuffix(name, "_test.go") {
		p.hasTests = true
		return nil
	}
	p.embeds = p.embeds || bytes.Contains(source, []byte("//go:embed "))
	for _, spec := range file.Imports {
		// In every module, an import path is the directory below "jeton/".
		if dir, ok := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "jeton/"); ok {
			p.imports = append(p.imports, dir)
		}
	}
	return nil
}
