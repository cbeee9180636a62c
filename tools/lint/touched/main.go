// Command touched reads the paths of changed files, and prints the packages whose tests they can
// affect: one line for each module, with its directory and its packages. Its argument is the
// repository's directory.
//
// With a commit as a second argument, it prints the tests that are new or have changed since then:
// one line for each package, with its module, its directory and a pattern for `go test -run`.
//
// It reads the sources instead of asking `go list`, which would download every module's dependencies.
package main

import (
	"bufio"
	"fmt"
	"io/fs"
	"log"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
)

func main() {
	var changed []string
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		changed = append(changed, lines.Text())
	}
	if len(os.Args) > 2 {
		printTests(os.Args[1], os.Args[2], changed)
	} else {
		printPackages(os.Args[1], changed)
	}
}

func printPackages(root string, changed []string) {
	repo, err := load(os.DirFS(root))
	if err != nil {
		log.Fatal(err)
	}
	byModule := map[string][]string{}
	for _, dir := range repo.touchedBy(changed) {
		module := repo.packages[dir].module
		byModule[module] = append(byModule[module], inModule(module, dir))
	}
	for _, module := range slices.Sorted(maps.Keys(byModule)) {
		fmt.Println(module, strings.Join(byModule[module], " "))
	}
}

func printTests(root, since string, changed []string) {
	// Both fail for a file that is new or deleted, which then has no tests on that side.
	before := func(file string) []byte {
		source, _ := exec.Command("git", "-C", root, "show", since+":"+file).Output()
		return source
	}
	after := func(file string) []byte {
		source, _ := fs.ReadFile(os.DirFS(root), file)
		return source
	}
	byDir := changedTests(changed, before, after)
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		module := moduleOf(os.DirFS(root), dir)
		fmt.Println(module, inModule(module, dir), "^("+strings.Join(byDir[dir], "|")+")$")
	}
}

// inModule returns a directory as an argument for a go command in its module.
func inModule(module, dir string) string {
	if module != "." {
		dir = strings.TrimPrefix(strings.TrimPrefix(dir, module), "/")
	}
	return "./" + dir
}
