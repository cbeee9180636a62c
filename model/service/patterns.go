package service

import (
	"slices"
	"strings"
	"sync"
)

// patterns are the paths of a rule, or the public ones. They are parsed when a request first needs them,
// because many policies are only read for whom they name.
type patterns struct {
	texts []string

	once sync.Once
	// parsed has the decoded segments of each valid text, joined by slashes. That is usually a part of the
	// text itself, whereas a Path would take up to eight times its memory.
	parsed []string
}

// patternsOf returns nil, which covers nothing, if there are no texts.
func patternsOf(texts []string) *patterns {
	if len(texts) == 0 {
		return nil
	}
	return &patterns{texts: texts}
}

func (p *patterns) parse() {
	p.parsed = make([]string, 0, len(p.texts))
	for _, text := range p.texts {
		path, ok := ParsePath(text)
		if !ok {
			continue
		}
		joined := strings.Join(path, "/") // no decoded segment has a slash
		if strings.HasPrefix(text[1:], joined) {
			joined = text[1 : 1+len(joined)]
		}
		p.parsed = append(p.parsed, joined)
	}
}

// cover reports whether Path.Covers holds for one of the patterns.
func (p *patterns) cover(path Path) bool {
	p.once.Do(p.parse)
	return slices.ContainsFunc(p.parsed, func(rest string) bool {
		for _, actual := range path {
			if rest == "" {
				break
			}
			var segment string
			if segment, rest, _ = strings.Cut(rest, "/"); segment != "*" && segment != actual {
				return false
			}
		}
		return rest == ""
	})
}
