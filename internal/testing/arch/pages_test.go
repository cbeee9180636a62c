package arch

import (
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"jeton/internal/manual"
)

var (
	repository = os.DirFS("../../..")

	codeSpan = regexp.MustCompile("``.*?``|`[^`]*`")
	// linkTarget matches inline links and images, link definitions, and HTML attributes.
	linkTarget = regexp.MustCompile(`(?m)\]\(<?([^)>\s]+)|^\[[^\]^]+\]: +(\S+)|\b(?:href|src)="([^"]+)"`)
	// mention is a page as code and messages name it, from the root of the repository.
	mention = regexp.MustCompile(`(?:^|[^\w/])(docs/[\w/.-]+\.md(?:#[\w-]+)?)`)
)

func TestLinksAndAnchorsExist(t *testing.T) {
	for _, broken := range brokenLinks(t, repository) {
		t.Error(broken)
	}
}

// The README links to docs/README.md, whose tables list the pages of every folder. A folder with its
// own README.md is listed there instead.
func TestTheTableOfPagesReachesEveryPage(t *testing.T) {
	const index = "docs/README.md"
	if !slices.Contains(links("README.md", read(t, repository, "README.md")), link{file: index}) {
		t.Errorf("README.md does not link to %s", index)
	}
	var table strings.Builder
	for line := range strings.Lines(read(t, repository, index)) {
		if strings.HasPrefix(line, "|") {
			table.WriteString(line)
		}
	}
	reached := map[string]bool{index: true}
	for _, link := range links(index, table.String()) {
		reached[link.file] = true
		if path.Base(link.file) == "README.md" {
			for _, listed := range links(link.file, read(t, repository, link.file)) {
				if path.Dir(listed.file) == path.Dir(link.file) {
					reached[listed.file] = true
				}
			}
		}
	}
	for _, page := range pages(t, repository) {
		if strings.HasPrefix(page, "docs/") && !reached[page] {
			t.Errorf("%s is missing in the tables of %s, or in its directory's README.md", page, index)
		}
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	root := fstest.MapFS{}
	for name, text := range map[string]string{
		"docs/a.md": "# Jeton's `own` [routes](b.md), 2.0\n## Twice\n## Twice\n```sh\n# comment\n[code](none.md)\n```\n" +
			"[ok](#jetons-own-routes-20) [ok](#twice-1) [ok](../docs) [ok](https://example.com/none) `[code](none.md)`\n" +
			"[bad](#comment) ![bad](none.png)\n",
		"docs/b.md":  "[ok](a.md#twice) [bad](A.md)\n\n[bad]: a.md#twice-2\n",
		"main.go":    "// See docs/a.md#twice and docs/a.md#once.",
		"alerts.yml": "runbook: docs/none.md, not https://example.com/docs/other.md",
	} {
		root[name] = &fstest.MapFile{Data: []byte(text)}
	}
	want := []string{
		"alerts.yml: docs/none.md does not exist",
		"docs/a.md: docs/a.md has no heading #comment",
		"docs/a.md: docs/none.png does not exist",
		"docs/b.md: docs/A.md does not exist",
		"docs/b.md: docs/a.md has no heading #twice-2",
		"main.go: docs/a.md has no heading #once",
	}
	if got := brokenLinks(t, root); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// link points to a file, relative to the root, and optionally to a heading in it.
type link struct{ file, anchor string }

// brokenLinks describes each link of a page, and each mention of a page in any text file,
// that leads nowhere.
func brokenLinks(t *testing.T, root fs.FS) (broken []string) {
	t.Helper()
	for _, name := range files(t, root) {
		text := read(t, root, name)
		// This file's examples are broken on purpose.
		if name == "internal/testing/arch/pages_test.go" || strings.ContainsRune(text, 0) {
			continue
		}
		found := mentions(text)
		if path.Ext(name) == ".md" {
			found = append(found, links(name, text)...)
		}
		for _, l := range found {
			if _, err := fs.Stat(root, l.file); err != nil {
				broken = append(broken, fmt.Sprintf("%s: %s does not exist", name, l.file))
			} else if l.anchor != "" && path.Ext(l.file) == ".md" && !anchors(read(t, root, l.file))[l.anchor] {
				broken = append(broken, fmt.Sprintf("%s: %s has no heading #%s", name, l.file, l.anchor))
			}
		}
	}
	return slices.Compact(broken)
}

func mentions(text string) (found []link) {
	for line := range strings.Lines(text) {
		if !strings.Contains(line, "docs/") {
			continue // far quicker than the pattern
		}
		for _, match := range mention.FindAllStringSubmatch(line, -1) {
			file, anchor, _ := strings.Cut(match[1], "#")
			found = append(found, link{file, anchor})
		}
	}
	return found
}

// links returns the page's links into the repository.
func links(page, text string) (found []link) {
	for _, match := range linkTarget.FindAllStringSubmatch(codeSpan.ReplaceAllString(withoutCodeBlocks(text), ""), -1) {
		written := match[1] + match[2] + match[3]
		switch target, err := url.Parse(written); {
		case err != nil:
			found = append(found, link{file: written})
		case target.IsAbs():
		case target.Path == "":
			found = append(found, link{page, target.Fragment})
		default:
			found = append(found, link{path.Join(path.Dir(page), target.Path), target.Fragment})
		}
	}
	return found
}

// anchors returns the names that GitHub gives to the page's headings.
func anchors(text string) map[string]bool {
	found := map[string]bool{}
	for _, section := range manual.Split("", text) {
		found[section.Anchor] = true
	}
	return found
}

func withoutCodeBlocks(text string) string {
	var prose strings.Builder
	inBlock := false
	for line := range strings.Lines(text) {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			inBlock = !inBlock
		} else if !inBlock {
			prose.WriteString(line)
		}
	}
	return prose.String()
}

// pages returns the Markdown files.
func pages(t *testing.T, root fs.FS) []string {
	t.Helper()
	return slices.DeleteFunc(files(t, root), func(name string) bool { return path.Ext(name) != ".md" })
}

// files returns all regular files, except for git's own, build output, and those of a node that
// was started in the working copy.
func files(t *testing.T, root fs.FS) (names []string) {
	t.Helper()
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "bin", "config", "data"}, name):
			return fs.SkipDir
		case entry.Type().IsRegular():
			names = append(names, name)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func read(t *testing.T, root fs.FS, name string) string {
	t.Helper()
	text, err := fs.ReadFile(root, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
