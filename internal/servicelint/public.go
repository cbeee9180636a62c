package servicelint

import (
	"slices"
	"strings"

	"jeton/security/service"
)

// maxStarred limits the patterns with a star that are compared, because a team could otherwise keep a node busy
// with thousands of long paths.
const maxStarred = 100

// publicPaths indexes the public paths of a service. Its zero value covers nothing.
type publicPaths struct {
	literal map[string]bool // each segment ends with a slash
	starred []service.Path
}

func indexed(texts []string) publicPaths {
	public := publicPaths{literal: map[string]bool{}}
	for _, text := range texts {
		path, _ := service.ParsePath(text) // CheckForm has accepted it
		if !slices.Contains(path, "*") {
			public.literal[strings.Join(path, "/")+"/"] = true
		} else if len(public.starred) < maxStarred {
			public.starred = append(public.starred, path)
		}
	}
	return public
}

// cover reports whether every request below the path is public.
func (p publicPaths) cover(text string) bool {
	if len(p.literal)+len(p.starred) == 0 {
		return false
	}
	path, _ := service.ParsePath(text)
	joined := strings.Join(path, "/") + "/"
	for i, c := range joined {
		if c == '/' && p.literal[joined[:i+1]] {
			return true
		}
	}
	return p.literal["/"] || slices.ContainsFunc(p.starred, func(pattern service.Path) bool { return pattern.Covers(path) })
}
