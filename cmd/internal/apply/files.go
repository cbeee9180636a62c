package apply

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"jeton/internal/system/localfile"
)

// File is the content of an input file.
type File struct {
	Name string
	Data []byte
}

// Found is what a path gives.
type Found struct {
	Files []File

	skipped []string // files and directories that were not read
	empty   []string // directories, such as a submodule that was not checked out
}

// Add adds what another path gives. It refuses more than MaxSize bytes.
func (f *Found) Add(other Found) error {
	f.Files, f.skipped, f.empty = append(f.Files, other.Files...), append(f.skipped, other.skipped...), append(f.empty, other.empty...)
	_, err := checkSize(f.Files)
	return err
}

// Files reads a file, or the .yml, .yaml and .json files in and below a directory. It follows
// links, and skips names that begin with a dot. A file that cannot be read is an error: pruning
// would delete its accounts.
func Files(path string) (Found, error) {
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() {
		data, err := localfile.ReadUpTo(path, MaxSize)
		return Found{Files: []File{{path, data}}}, err
	}
	var w walk
	if err := w.directory(path, path, []os.FileInfo{info}); err != nil {
		return Found{}, err
	}
	if len(w.Files) == 0 {
		return Found{}, fmt.Errorf("%s has no file whose name ends in .yml or .yaml, and no .json file with %s", path, enumerate(sections(), "or"))
	}
	return w.Found, nil
}

type walk struct {
	Found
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
	if len(entries) == 0 {
		w.empty = append(w.empty, shown)
	}
	read := map[string]bool{}
	for _, entry := range entries {
		if name := entry.Name(); !strings.HasPrefix(name, ".") {
			if read[name], err = w.entry(filepath.Join(dir, name), filepath.Join(shown, name), parents); err != nil {
				return err
			}
		}
	}
	for _, entry := range entries {
		name := entry.Name()
		if original := copyOf.FindStringSubmatch(name); !read[name] && (original == nil || !read[original[1]]) {
			w.skipped = append(w.skipped, filepath.Join(dir, name))
		}
	}
	return nil
}

// copyOf finds the name of the original in that of a backup or a template, such as a.yml~.
var copyOf = regexp.MustCompile(`(?i)^[.#]*(.+?\.(?:ya?ml|json))\b`)

// entry reads a file or a directory, unless it is skipped.
func (w *walk) entry(path, shown string, parents []os.FileInfo) (read bool, err error) {
	info, err := os.Stat(path)
	extension := strings.ToLower(filepath.Ext(path))
	switch {
	case err != nil:
		return false, err
	case slices.ContainsFunc(parents, func(parent os.FileInfo) bool { return os.SameFile(parent, info) }):
		return false, fmt.Errorf("%s is a link to a directory that contains it: remove the link", shown)
	case info.IsDir():
		return true, w.directory(path, shown, append(parents, info))
	case extension != ".yml" && extension != ".yaml" && extension != ".json":
		return false, nil
	}
	data, err := localfile.Read(path)
	if err != nil || extension == ".json" && isOtherJSON(data) {
		return false, err
	}
	if w.size += len(data); w.size > MaxSize {
		return false, errTooLarge
	}
	w.Files = append(w.Files, File{shown, data})
	return true, nil
}

// isOtherJSON reports whether a file is for another program, as package.json is. An empty or a
// broken file may be a truncated part of the configuration.
func isOtherJSON(data []byte) bool {
	text, _ := localfile.DecodeLeniently(data)
	var top map[string]json.RawMessage
	if _, broken := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), &top)); broken {
		sectionKey := regexp.MustCompile(`"(` + strings.Join(sections(), "|") + `)"\s*:\s*(\{|null|$)`)
		return strings.TrimSpace(text) != "" && !sectionKey.MatchString(text)
	}
	for _, key := range sections() {
		if value := top[key]; value != nil && (value[0] == '{' || value[0] == 'n') { // an object, or null
			return false
		}
	}
	return true
}
