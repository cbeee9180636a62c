package packaging_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// There are two Dockerfiles: one uses a binary that was built before, the other builds from
// source.
func TestBothImagesAreTheSame(t *testing.T) {
	last := func(name string) (list []string) {
		for _, i := range parseDockerfile(read(t, "image", name)) {
			if i.name == "FROM" {
				list = nil
			}
			if i.name == "COPY" { // the source differs, the destination must not
				words := strings.Fields(strings.Replace(i.args, "--from=build ", "", 1))
				words = slices.Delete(words, len(words)-2, len(words)-1)
				i.args = strings.Join(words, " ")
			}
			list = append(list, i.name+" "+i.args)
		}
		return list
	}
	binary, source := last("Dockerfile"), last("source.Dockerfile")
	if !slices.Equal(binary, source) {
		t.Errorf("from the binary\n%s\nfrom source\n%s", strings.Join(binary, "\n"), strings.Join(source, "\n"))
	}
}

func TestTheImageFromSourceHasTheGoThatTheModuleNeeds(t *testing.T) {
	needs := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(read(t, "..", "go.mod"))
	if needs == nil || !strings.Contains(read(t, "image", "source.Dockerfile"), "\nFROM golang:"+needs[1]+" AS build\n") {
		t.Errorf("the module needs Go %v", needs)
	}
	// The build needs every directory of the program.
	ignored := read(t, "..", ".dockerignore")
	for _, dir := range []string{"auth", "client", "cmd", "cluster", "console", "docs", "fsm", "httpapi", "internal", "model", "node", "ops", "protect", "store"} {
		if !strings.Contains(ignored, "\n!"+dir+"\n") {
			t.Errorf("%s is not in the build context", dir)
		}
	}
}
