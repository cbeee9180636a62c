package apply

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"jeton/internal/localfile"
)

// Limits of the input.
const (
	MaxSize    = 16 << 20 // bytes of all files together
	maxEntries = 100_000  // files of any kind below a directory
)

// File is the content of an input file.
type File struct {
	Name string
	Data []byte
}

// Files reads a file, or the .yml and .yaml files in and below a directory. It follows links,
// and skips names that begin with a dot. A file that cannot be read is an error: pruning would
// delete its accounts.
func Files(path string) ([]File, error) {
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() {
		data, err := localfile.ReadUpTo(path, MaxSize)
		return []File{{path, data}}, err
	}
	var w walk
	if err := w.directory(path, path, []os.FileInfo{info}); err != nil {
		return nil, err
	}
	if len(w.files) == 0 {
		return nil, fmt.Errorf("%s has no file whose name ends in .yml or .yaml", path)
	}
	return w.files, nil
}

type walk struct {
	files         []File
	entries, size int
}

// directory reads dir, which messages call shown. parents ends with dir itself.
func (w *walk) directory(dir, shown string, parents []os.FileInfo) error {
	// Kubernetes updates a mounted ConfigMap by replacing this link. Following it only once
	// gives the files of one version.
	if version, err := filepath.EvalSymlinks(filepath.Join(dir, "..data")); err == nil {
		dir = version
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if w.entries += len(entries); w.entries > maxEntries {
		return fmt.Errorf("there are more than %d files: name a directory that has only the configuration", maxEntries)
	}
	for _, entry := range entries {
		if name := entry.Name(); !strings.HasPrefix(name, ".") {
			if err := w.entry(filepath.Join(dir, name), filepath.Join(shown, name), parents); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *walk) entry(path, shown string, parents []os.FileInfo) error {
	info, err := os.Stat(path)
	switch extension := strings.ToLower(filepath.Ext(path)); {
	case err != nil:
		return err
	case slices.ContainsFunc(parents, func(parent os.FileInfo) bool { return os.SameFile(parent, info) }):
		return fmt.Errorf("%s is a link to a directory that contains it: remove the link", shown)
	case info.IsDir():
		return w.directory(path, shown, append(parents, info))
	case extension != ".yml" && extension != ".yaml":
		return nil
	}
	data, err := localfile.Read(path)
	if w.size += len(data); w.size > MaxSize {
		return errTooLarge
	}
	w.files = append(w.files, File{shown, data})
	return err
}

var errTooLarge = errors.New("the files have more than 16 MiB together: apply them one namespace at a time")
