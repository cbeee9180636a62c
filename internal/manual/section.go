package manual

import (
	"fmt"
	"strings"

	"jeton/internal/text/lazyregexp"
)

// Section is a heading with the text below it, including its subsections.
type Section struct {
	Page     string // the path from the root of the repository, as messages cite it
	Anchor   string // the name that GitHub gives to the heading
	Title    string
	Markdown string

	level int
	own   string // Markdown without the subsections
}

// Name returns the name by which messages cite the section. A page's first section is the whole page.
func (s Section) Name() string {
	if s.level == 1 {
		return s.Page
	}
	return s.Page + "#" + s.Anchor
}

// Links returns the targets of the section's links to pages, as they are written.
func (s Section) Links() (targets []string) {
	for _, match := range link.FindAllStringSubmatch(s.Markdown, -1) {
		if strings.Contains(match[2], ".md") && !strings.Contains(match[2], "://") {
			targets = append(targets, match[2])
		}
	}
	return targets
}

var (
	heading     = lazyregexp.New(`^(#{1,6}) +(.*?)[ #]*\r?\n?$`)
	link        = lazyregexp.New(`\[([^\]]*)\]\(([^)]*)\)`)
	notInAnchor = lazyregexp.New(`[^\pL\pN _-]`)
)

// Split returns the sections of a page, in order.
func Split(page, markdown string) []Section {
	var sections []Section
	var starts []int
	taken, inCode, offset := map[string]bool{}, false, 0
	for line := range strings.Lines(markdown) {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			inCode = !inCode
		} else if match := heading.FindStringSubmatch(line); match != nil && !inCode {
			title := link.ReplaceAllString(match[2], "$1")
			sections = append(sections, Section{Page: page, Anchor: newAnchor(title, taken), Title: title, level: len(match[1])})
			starts = append(starts, offset)
		}
		offset += len(line)
	}
	starts = append(starts, len(markdown))
	starts[0] = 0 // a comment may precede the page's title
	for i := range sections {
		end := i + 1
		for end < len(sections) && sections[end].level > sections[i].level {
			end++
		}
		sections[i].own, sections[i].Markdown = markdown[starts[i]:starts[i+1]], markdown[starts[i]:starts[end]]
	}
	return sections
}

// newAnchor numbers a repeated title as GitHub does, and marks the result as taken.
func newAnchor(title string, taken map[string]bool) string {
	plain := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(title), ""), " ", "-")
	anchor := plain
	for n := 1; taken[anchor]; n++ {
		anchor = fmt.Sprintf("%s-%d", plain, n)
	}
	taken[anchor] = true
	return anchor
}
