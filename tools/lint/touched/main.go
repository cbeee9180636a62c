// Command touched reads the paths of changed files, and prints the packages whose tests they can
// affect: one line for each module, with its directory and its packages. Its argument is the
// repository's directory.
//
// It reads the sources instead of asking `go list`, which would download every module's dependencies.
package main

import (
	"bufio"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strings"
)

func main() {
	repo, err := load(os.DirFS(os.Args[1]))
	if err != nil {
		log.Fatal(err)
	}
	var changed []string
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		changed = append(changed, lines.Text())
	}
	byModule := map[string][]string{}
	for _, dir := range repo.touchedBy(changed) {
		module := repo.packages[dir].module
		if module != "." {
			dir = strings.TrimPrefix(strings.TrimPrefix(dir, module), "/")
		}
		byModule[module] = append(byModule[module], "./"+dir)
	}
	for _, module := range slices.Sorted(maps.Keys(byModule)) {
		fmt.Println(module, strings.Join(byModule[module], " "))
	}
}
