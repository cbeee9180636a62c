package apply

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"jeton/internal/system/localfile"
)

// nameKey finds the last two parts of a name that is a key, or the section of role mappings.
var nameKey = regexp.MustCompile(`([\w-]+/[\w-]+|role_mappings)["']?\s*:`)

// doubtsIn returns the reasons to think that the skipped files and directories should have defined
// one of the records, which are given by the last two parts of their names.
func doubtsIn(skipped []string, records map[string]bool) (doubts Problems) {
	for _, root := range skipped {
		if info, err := os.Stat(root); err == nil && info.IsDir() {
			root += string(filepath.Separator) // follows a link
		}
		// The function returns no error: what cannot be read here, such as an editor's lock, names no record.
		_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, _ error) error {
			if entry != nil && entry.IsDir() && entry.Name() == ".git" {
				return fs.SkipDir
			}
			data, _ := localfile.Read(path)
			text, notText := localfile.DecodeLeniently(data)
			if path == root && isUnreadableConfiguration(filepath.Base(path), text, notText != nil) {
				doubts = append(doubts, Problem{At: Position{File: path}, Text: "the file is named like configuration, but its content is not, " +
					"so --prune may delete the accounts that it should have; repair it, or move it out of the directory"})
				return nil
			}
			for _, key := range nameKey.FindAllStringSubmatch(strings.ReplaceAll(text, `\/`, "/"), maxRecords) {
				if records[key[1]] {
					doubts = append(doubts, Problem{At: Position{File: path}, Text: "the file is not read, but it names " + key[1] +
						", which --prune would delete; name the file with -f, or move it out of the directory"})
					break
				}
			}
			return nil
		})
	}
	return doubts
}

// isUnreadableConfiguration reports whether a skipped file may stand for accounts without naming
// them, as cron.yml.gz does, or a cron.json into which a generator wrote null or an error.
func isUnreadableConfiguration(name, text string, binary bool) bool {
	if strings.HasPrefix(name, ".") || !copyOf.MatchString(name) {
		return false
	}
	return binary || strings.EqualFold(filepath.Ext(name), ".json") && !startOfJSON.MatchString(text)
}

// startOfJSON matches an object, an array or a comment.
var startOfJSON = regexp.MustCompile(`^\s*[{[/]`)

// checkPruning refuses to delete the records of a section if a part of the input may be missing.
func (w *Wanted) checkPruning(p *Plan, found Found) error {
	records, section := map[string]bool{}, ""
	for _, s := range p.Steps {
		if row := rowOf(s.Kind); s.Action == Delete && row.Owned() && row.Parent == nil {
			name := row.Split(s.Name)
			records[name[len(name)-2:].String()], section = true, row.Plural()
		} else if s.Action == Delete && row.Pruned {
			records[row.Plural()], section = true, row.Nouns()
		}
	}
	if len(records) == 0 {
		return nil
	}
	doubts := append(doubtsIn(found.skipped, records), w.blankSections...)
	for _, dir := range found.empty {
		doubts = append(doubts, Problem{At: Position{File: dir}, Text: "the directory is empty, so --prune may delete the " + section + " that it should have; fill it or remove it"})
	}
	return doubts.err()
}
