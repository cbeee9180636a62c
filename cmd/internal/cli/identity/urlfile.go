package identity

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
)

var errNotEnrolled = errors.New("is not enrolled")

// URLFile returns the path of the directory's addresses, for messages.
func (f *Flag) URLFile() string { return filepath.Join(f.dir, urlFile) }

// readURLs returns the directory's addresses, separated by commas.
func (f *Flag) readURLs() (string, error) {
	data, err := localfile.Read(filepath.Join(f.path, urlFile))
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%s %w, because it has no file %s: check the path, or get a string from 'jeton token create --enroll', and give it to 'jeton enroll %[1]s'; "+
			"if that command was interrupted, repeat it", f.dir, errNotEnrolled, urlFile)
	} else if err != nil {
		return "", fmt.Errorf("--identity: %w; name the directory that 'jeton enroll' has written, and run as the user who owns it", err)
	}
	urls, err := parseURLFile(f.URLFile(), string(data))
	return strings.Join(urls, ","), err
}

// parseURLFile also accepts a line for each address, and comments, because people edit the file.
func parseURLFile(path, content string) (urls []string, err error) {
	text, err := localfile.Decode([]byte(content))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	const form = "must list the nodes' addresses, such as https://node0.example:9200, separated by commas"
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		for _, address := range splitURLs(line) {
			if correction := cli.AddressCorrection(address); correction != "" {
				return nil, fmt.Errorf("%s %s; the address in line %d: %s", path, form, i+1, correction)
			}
			urls = append(urls, address)
		}
	}
	if len(urls) == 0 {
		return nil, fmt.Errorf("%s %s", path, form)
	}
	return urls, nil
}

func splitURLs(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }

// editURLFile changes the content of a valid urlFile, and keeps its comments. A single line without a comment stays
// a single line, which scripts can use as JETON_URL.
func editURLFile(content string, added, removed []string) string {
	text, _ := localfile.Decode([]byte(content))
	var lines []string
	for line := range strings.Lines(text) {
		listed, _, _ := strings.Cut(line, "#")
		kept := without(splitURLs(listed), removed)
		lines = append(lines, strings.TrimSpace(strings.Join(kept, ",")+" "+line[len(listed):]))
	}
	lines = slices.DeleteFunc(append(lines, added...), func(line string) bool { return line == "" })
	if strings.ContainsAny(strings.TrimSpace(text), "#\n") {
		return strings.Join(lines, "\n") + "\n"
	}
	return strings.Join(lines, ",") + "\n"
}
