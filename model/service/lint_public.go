package service

import (
	"slices"
	"strings"
)

// maxStarred limits the patterns with a star that are compared. Every status examines all services, so that must
// cost little more than decoding them.
const maxStarred = 20

// publicPaths indexes the public paths of a service. Its zero value covers nothing.
type publicPaths struct {
	literal []string // sorted; each ends with a slash, and none lies below another
	starred []Path
}

func indexed(texts []string) (public publicPaths) {
	for _, text := range texts {
		path, _ := ParsePath(text) // CheckForm has accepted it
		if !slices.Contains(path, "*") {
			public.literal = append(public.literal, joined(path))
		} else if len(public.starred) < maxStarred {
			public.starred = append(public.starred, path)
		}
	}
	slices.Sort(public.literal)
	var kept []string
	for _, path := range public.literal {
		if len(kept) == 0 || !strings.HasPrefix(path, kept[len(kept)-1]) {
			kept = append(kept, path)
		}
	}
	public.literal = kept
	return public
}

func joined(path Path) string {
	return strings.Join(slices.Concat([]string{""}, path, []string{""}), "/")
}

// cover reports whether every request below the path is public.
func (p publicPaths) cover(text string) bool {
	if len(p.literal)+len(p.starred) == 0 {
		return false
	}
	path, _ := ParsePath(text)
	whole := joined(path)
	i, same := slices.BinarySearch(p.literal, whole) // only the predecessor can be a prefix
	return same || (i > 0 && strings.HasPrefix(whole, p.literal[i-1])) || slices.ContainsFunc(p.starred, func(pattern Path) bool { return pattern.Covers(path) })
}
