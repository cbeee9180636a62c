package arch

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// command is the arguments of `go test` as the documents write them: ./node -run 'Join|Leave'.
	command  = regexp.MustCompile("(\\./[\\w./-]+) -run (?:'([^']+)'|([^`\\s]+))")
	testFunc = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz)\w*)\(`)
)

// A pattern without a test would pass, and show nothing.
func TestTheDocumentsNameTestsThatExist(t *testing.T) {
	checked := 0
	for _, document := range pages(t, repository) {
		for _, found := range command.FindAllStringSubmatch(read(t, repository, document), -1) {
			patterns := strings.ReplaceAll(found[2]+found[3], `\|`, "|") // in a table
			if patterns == "^$" {
				continue // benchmarks only
			}
			names := testsOf(t, found[1])
			for _, pattern := range strings.Split(patterns, "|") {
				name, _, _ := strings.Cut(pattern, "/")
				if !regexp.MustCompile("(?m)" + name).MatchString(names) {
					t.Errorf("%s: no test in %s matches %s", document, found[1], pattern)
				}
				checked++
			}
		}
	}
	if checked == 0 {
		t.Error("no document names a test")
	}
}

// The checklist is of use only for the version that Jeton has, and while its names are the code's.
func TestTheRaftChecklistFollowsTheCode(t *testing.T) {
	checklist := read(t, repository, "docs/internals/raft.md")
	version := regexp.MustCompile(`hashicorp/raft v\S+`).FindString(read(t, repository, "go.mod"))
	if version == "" || !strings.Contains(checklist, version+" ") {
		t.Errorf("go.mod has %q; work through docs/internals/raft.md, then update the version there", version)
	}
	if !command.MatchString(checklist) {
		t.Error("docs/internals/raft.md names no test")
	}
	var code strings.Builder
	for _, name := range files(t, repository) {
		if strings.HasPrefix(name, "cluster/") && !strings.HasSuffix(name, "_test.go") {
			code.WriteString(read(t, repository, name))
		}
	}
	for _, found := range regexp.MustCompile("`([a-z]\\w+)`").FindAllStringSubmatch(checklist, -1) {
		if !regexp.MustCompile(`\n(?:type|func|func \(.*?\)) ` + found[1] + `\b`).MatchString(code.String()) {
			t.Errorf("docs/internals/raft.md names %s, which cluster does not declare", found[1])
		}
	}
}

// testsOf returns the names of the package's tests, one in each line. The package may be
// one of the module test/. With /... it includes the packages below.
func testsOf(t *testing.T, pkg string) string {
	t.Helper()
	dir, tree := strings.CutSuffix(pkg, "/...")
	var names []string
	for _, root := range []string{"../../..", "../../../test"} {
		top := path.Join(root, dir)
		_ = filepath.WalkDir(top, func(file string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && file != top && !tree:
				return fs.SkipDir
			case !strings.HasSuffix(file, "_test.go"):
				return nil
			}
			src, err := os.ReadFile(file)
			for _, found := range testFunc.FindAllSubmatch(src, -1) {
				names = append(names, string(found[1]))
			}
			return err
		})
	}
	return strings.Join(names, "\n")
}
