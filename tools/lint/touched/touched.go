package main

import (
	"path"
	"slices"
	"strings"
)

// readsEverything checks the imports and links of all files.
const readsEverything = "internal/testing/arch"

// touchedBy returns the directories of the packages with tests that the changed files can affect.
func (r repository) touchedBy(changed []string) (dirs []string) {
	rebuilt := r.rebuiltBy(changed)
	for dir, p := range r.packages {
		uses := func(text string) bool { return rebuilt[packageIn(text)] }
		reads := func(file string) bool {
			return r.ownerOf(file) == dir || slices.ContainsFunc(p.texts, func(text string) bool { return names(dir, text, file) })
		}
		if p.hasTests && (dir == readsEverything || rebuilt[dir] || slices.ContainsFunc(p.texts, uses) || slices.ContainsFunc(changed, reads)) {
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	return dirs
}

// rebuiltBy returns the directories whose code has changed, or imports code that has.
func (r repository) rebuiltBy(changed []string) map[string]bool {
	rebuilt := map[string]bool{}
	for _, file := range changed {
		switch owner := r.ownerOf(file); {
		case path.Base(file) == "go.mod" || path.Base(file) == "go.sum":
			for dir, p := range r.packages {
				rebuilt[dir] = rebuilt[dir] || p.module == path.Dir(file)
			}
		case strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/"):
		case path.Ext(file) == ".go":
			rebuilt[path.Dir(file)] = true // even if the package is gone
		case owner != "" && r.packages[owner].embeds:
			rebuilt[owner] = true
		}
	}
	for spreading := true; spreading; {
		spreading = false
		for dir, p := range r.packages {
			if !rebuilt[dir] && slices.ContainsFunc(p.imports, func(imported string) bool { return rebuilt[imported] }) {
				rebuilt[dir], spreading = true, true
			}
		}
	}
	return rebuilt
}

// ownerOf returns the nearest package above a file, if there is one.
func (r repository) ownerOf(file string) string {
	for dir := path.Dir(file); dir != "."; dir = path.Dir(dir) {
		if r.packages[dir] != nil {
			return dir
		}
	}
	return ""
}

// packageIn returns the directory that a text names as an import, or as an argument of `go build`.
func packageIn(text string) string {
	for _, prefix := range []string{"jeton/", "./"} {
		if dir, ok := strings.CutPrefix(text, prefix); ok {
			return dir
		}
	}
	return ""
}

// names reports whether a text in the package dir names the file: by a path from there or from the
// top, by a pattern, by a directory above it, or by its name alone, as an argument of filepath.Join.
func names(dir, text, file string) bool {
	if !strings.Contains(text, "/") {
		return text == path.Base(file) && !slices.Contains([]string{".go", ".mod", ".sum"}, path.Ext(file))
	}
	if strings.HasPrefix(text, "*") {
		return false // a pattern of accounts
	}
	if strings.HasPrefix(text, "../") {
		text = path.Join(dir, text)
	}
	matches, _ := path.Match(text, file)
	return matches || strings.HasPrefix(file, strings.TrimSuffix(text, "/")+"/")
}
