package arch

import (
	"go/build"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Package syscall defines the error numbers of Unix on Windows too, so a comparison compiles and never matches.
func TestCodeForWindowsUsesNoErrorNumbersOfUnix(t *testing.T) {
	const top = "../../.."
	number := regexp.MustCompile(`\bsyscall\.(E[A-Z0-9]+)\b`)
	// These recognize conditions of Unix file systems. Windows reports its own error unchanged.
	ofFiles := []string{"EBADMSG", "EBUSY", "EIO", "EISDIR", "EROFS"}
	root, windows := os.DirFS(top), build.Default
	windows.GOOS = "windows"
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == "client":
			return err
		case entry.IsDir():
			return skipForeignDir(root, name)
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		if built, err := windows.MatchFile(path.Join(top, path.Dir(name)), entry.Name()); !built {
			return err
		}
		src, err := fs.ReadFile(root, name)
		for _, use := range number.FindAllStringSubmatch(string(src), -1) {
			if !slices.Contains(ofFiles, use[1]) {
				t.Errorf("%s: %s never matches on Windows; use internal/system/machine", name, use[0])
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
