package finding

import (
	"fmt"
	"slices"
	"strings"
)

// Shorten groups the findings that have the same code and severity, until fits accepts the list. The most urgent
// groups get their details first. If not even the titles fit, a last notice counts the least urgent groups by
// their codes. listAll is the command that prints every finding.
func (l List) Shorten(listAll string, fits func(List) bool) List {
	if fits(l) {
		return l
	}
	groups := l.groups()
	shown := make([]List, len(groups))
	for i, g := range groups {
		shown[i] = g.headline(listAll)
	}
	current := func() List { return append(slices.Concat(shown...), omitted(groups[len(shown):], listAll)...) }
	for len(shown) > 0 && !fits(current()) {
		shown = shown[:len(shown)-1]
	}
	expand := func(i int, longer List) bool {
		shorter := shown[i]
		if shown[i] = longer; fits(current()) {
			return true
		}
		shown[i] = shorter
		return false
	}
	for i := range shown {
		if !expand(i, groups[i].example(listAll)) {
			return current()
		}
	}
	for i := range shown {
		expand(i, List(groups[i]))
	}
	return current()
}

// similar has findings with the same code and severity.
type similar []Finding

func (l List) groups() (groups []similar) {
	for _, f := range l {
		if i := slices.IndexFunc(groups, func(g similar) bool { return g[0].Code == f.Code && g[0].Severity == f.Severity }); i >= 0 {
			groups[i] = append(groups[i], f)
		} else {
			groups = append(groups, similar{f})
		}
	}
	return groups
}

func (g similar) size() int { return len(g) + max(0, g[len(g)-1].beyondSample-1) }

// others counts the findings after the first, and says how to list them.
func (g similar) others(listAll string) string {
	advice := "list them with: " + listAll
	if last := g[len(g)-1]; last.beyondSample > 0 {
		advice = last.Advice()
	}
	return fmt.Sprintf("and %d more like this; %s", g.size()-1, advice)
}

// example returns the first finding, with a last line about the others.
func (g similar) example(listAll string) List {
	f := g[0]
	if len(g) > 1 {
		f.others = g.others(listAll)
	}
	return List{f}
}

// headline returns a finding of one line, which has the code in its title.
func (g similar) headline(listAll string) List {
	title := g[0].Title + " (" + g[0].Code + ")"
	if len(g) > 1 {
		title += ", " + g.others(listAll)
	} else {
		title += "; see: " + listAll
	}
	return List{{Severity: g[0].Severity, Title: title, Cause: title}}
}

// omitted returns the notice about the groups that have no room, if there are any.
func omitted(groups []similar, listAll string) List {
	if len(groups) == 0 {
		return nil
	}
	var counts []string
	for _, g := range groups {
		counts = append(counts, fmt.Sprintf("%d %s (%s)", g.size(), g[0].Code, g[0].Severity))
	}
	return List{{Severity: Notice, Cause: "findings that are not shown: " + strings.Join(counts, ", "), Remedy: "list them with", Command: listAll}}
}
