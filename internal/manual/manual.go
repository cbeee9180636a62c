// Package manual finds sections in the embedded manual. The manual is small enough to read for each lookup, so there
// is no index.
package manual

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"jeton/docs"
	"jeton/internal/text/lazyregexp"
)

const (
	// Index is the page that lists all other pages.
	Index = "docs/README.md"
	// Runbooks is the page that has a section for each alert and each finding.
	Runbooks = "docs/operate/runbooks.md"
)

// Manual has the sections of all pages.
type Manual []Section

// Read returns the manual that the program was built with.
func Read() Manual {
	var m Manual
	// Embedded files cannot fail to be read.
	_ = fs.WalkDir(docs.Markdown, ".", func(name string, entry fs.DirEntry, _ error) error {
		if !entry.IsDir() {
			markdown, _ := docs.Markdown.ReadFile(name)
			m = append(m, Split("docs/"+name, string(markdown))...)
		}
		return nil
	})
	return m
}

func (m Manual) where(keep func(Section) bool) Manual {
	return slices.DeleteFunc(slices.Clone(m), func(s Section) bool { return !keep(s) })
}

// findingLine begins the line with which a runbook names a finding.
var findingLine = lazyregexp.New("(?m)^- Finding `(\\w+)`")

// Codes returns the codes of the findings whose runbook is this section.
func (s Section) Codes() (codes []string) {
	if s.Page == Runbooks {
		for _, match := range findingLine.FindAllStringSubmatch(s.own, -1) {
			codes = append(codes, match[1])
		}
	}
	return codes
}

// RunbooksOf returns the runbooks for a finding's code. A finding with several causes has several runbooks.
func (m Manual) RunbooksOf(code string) Manual {
	return m.where(func(s Section) bool { return slices.Contains(s.Codes(), strings.ToLower(code)) })
}

// Named returns every section that a name can mean. The name is PAGE, PAGE#ANCHOR, or an anchor alone, such as an
// alert's name. PAGE is the end of a page's path, a link as the manual writes it, or a URL in a copy of the repository.
func (m Manual) Named(name string) Manual {
	name = name[strings.LastIndex(name, "(")+1:]             // a whole link may be pasted
	name = strings.ToLower(strings.TrimRight(name, ".,;:)")) // so may the punctuation after a name
	page, anchor, _ := strings.Cut(name, "#")
	if anchor != "" {
		return m.where(func(s Section) bool { return s.Anchor == anchor && (page == "" || isPage(page, s.Page)) })
	}
	if pages := m.where(func(s Section) bool { return s.level == 1 && isPage(page, s.Page) }); len(pages) > 0 {
		return pages
	}
	return m.where(func(s Section) bool { return s.Anchor == page })
}

// isPage reports whether a name in lower case refers to the page.
func isPage(name, page string) bool {
	// Clean drops the leading .. of a relative link.
	name, page = path.Clean("/"+strings.TrimSuffix(name, ".md")), "/"+strings.TrimSuffix(strings.ToLower(page), ".md")
	return strings.HasSuffix(page, name) || strings.HasSuffix(name, page)
}

// Search returns the sections that contain the text outside their subsections. It ignores letter case, line breaks
// and Markdown's markup, so that a copied message or a sentence from a rendered page matches. Matching titles come
// first, and the pages about Jeton's internals come last.
func (m Manual) Search(text string) Manual {
	text = searchable(text)
	rank := func(s Section) int {
		switch {
		case strings.HasPrefix(s.Page, "docs/internals/"):
			return 2
		case strings.Contains(searchable(s.Title), text):
			return 0
		}
		return 1
	}
	found := m.where(func(s Section) bool { return strings.Contains(searchable(s.own), text) })
	slices.SortStableFunc(found, func(a, b Section) int { return rank(a) - rank(b) })
	return found
}

var markup = strings.NewReplacer("`", "", "**", "")

func searchable(markdown string) string {
	return strings.Join(strings.Fields(strings.ToLower(markup.Replace(link.ReplaceAllString(markdown, "$1")))), " ")
}

// Topics returns the short names of the pages, the alerts and the findings' codes.
func (m Manual) Topics() (topics []string) {
	for _, s := range m {
		if s.level == 1 && s.Page != Index {
			topics = append(topics, strings.TrimSuffix(path.Base(s.Page), ".md"))
		}
		if s.Page == Runbooks && strings.HasPrefix(s.Title, "Jeton") {
			topics = append(topics, s.Title)
		}
		topics = append(topics, s.Codes()...)
	}
	return slices.Compact(slices.Sorted(slices.Values(topics)))
}
