package console

import (
	"slices"
	"strings"
	"time"

	"jeton/model/remedy"
	"jeton/ops/finding"
)

// assess judges facts. The report has times in UTC, and capitalized texts.
func (c *console) assess(facts finding.Facts) finding.Report {
	format := func(layout string) func(int64) string {
		return func(millis int64) string { return time.UnixMilli(millis).UTC().Format(layout) }
	}
	command := func(command, flags string, operands ...string) string {
		return remedy.Command{Command: command, Flags: flags, Operands: operands}.String()
	}
	facts.Now = c.Now()
	report := finding.Assess(facts, finding.Style{Command: command, Minute: format("2006-01-02 15:04 UTC"), Hour: format("in the hour from 2006-01-02 15:04 UTC")})
	for i := range report.Findings {
		f := &report.Findings[i]
		nodes := append([]finding.Node{{Name: f.Node}}, facts.Nodes...)
		for _, text := range []*string{&f.Title, &f.Cause, &f.Remedy, &f.Dismissal} {
			*text = opening(*text, nodes)
		}
	}
	return report
}

// withoutLinksTo removes the links that would lead back to a page.
func withoutLinksTo(page string, list finding.List) finding.List {
	for i, f := range list {
		if f.Page == page {
			list[i].Page = ""
		}
	}
	return list
}

// opening capitalizes a text, unless its first word may be a name, whose case matters.
func opening(text string, nodes []finding.Node) string {
	word, _, _ := strings.Cut(text, " ")
	isNode := slices.ContainsFunc(nodes, func(n finding.Node) bool { return n.Name == word })
	if word == "" || isNode || strings.ContainsFunc(word, func(r rune) bool { return r < 'a' || r > 'z' }) {
		return text
	}
	return capital(text)
}
