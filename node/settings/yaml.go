package settings

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"go.yaml.in/yaml/v3"

	"jeton/internal/system/localfile"
	"jeton/internal/text/yamltext"
)

// FileName is the name of the file in the config directory.
const FileName = "jeton.yml"

// maxFileSize bounds jeton.yml, in bytes.
const maxFileSize = 256 << 10

// maxNameLength bounds the name of a group of settings, in bytes, and with it the nesting. Each
// level copies the name, which would otherwise take memory in the square of the depth.
const maxNameLength = 200

// readFile reads jeton.yml. A missing file is the same as an empty one.
func readFile(path string) (source, error) {
	origin := func(string) string { return path }
	data, err := localfile.ReadUpTo(path, maxFileSize)
	if errors.Is(err, fs.ErrNotExist) {
		return source{nil, origin}, nil
	}
	if err != nil {
		return source{}, fmt.Errorf("settings cannot be read: %w", err)
	}
	d := yamlFile{path: path, values: map[string]string{}, lines: map[string]int{}}
	if err := d.read(data); err != nil {
		return source{}, err
	}
	return source{d.values, func(name string) string { return d.at(d.lines[name]) }}, nil
}

// yamlFile is a YAML document of settings, flat (a.b: x), nested, or mixed. Values keep
// their text, so that 010 stays 010.
type yamlFile struct {
	path   string
	values map[string]string // setting → its text; a list's items are joined by commas
	lines  map[string]int    // setting → the line of its value
}

func (d *yamlFile) read(data []byte) error {
	text, err := localfile.DecodeLeniently(data)
	if err != nil {
		return fmt.Errorf("%s %w", d.path, err)
	}
	content, err := yamltext.Parse(text)
	if err != nil {
		return fmt.Errorf("%s %w", d.path, err)
	}
	if content == nil {
		return nil
	}
	if content.Kind != yaml.MappingNode {
		return fmt.Errorf("%s must hold settings as name: value, with a space after the colon", d.at(content.Line))
	}
	return d.mapping("", content)
}

func (d *yamlFile) mapping(prefix string, m *yaml.Node) error {
	for i := 0; i+1 < len(m.Content); i += 2 {
		key, value := m.Content[i], m.Content[i+1]
		if key.Kind != yaml.ScalarNode {
			return fmt.Errorf("%s: the name of a setting must be text", d.at(key.Line))
		}
		name := prefix + key.Value
		switch {
		case value.Kind == yaml.MappingNode && len(name) > maxNameLength:
			return fmt.Errorf("%s is nested more deeply, or has a longer name, than any setting", d.at(key.Line))
		case value.Kind == yaml.MappingNode && !isSecret(name): // the keys of {a secret} are no names
			if err := d.mapping(name+".", value); err != nil {
				return err
			}
		case yamltext.IsNull(value) && isGroup(name): // all settings below it are commented out
		default:
			if err := d.set(name, value); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *yamlFile) set(name string, value *yaml.Node) error {
	if !Exists(name) {
		return unknownSetting(name, d.at(value.Line))
	}
	if line, twice := d.lines[name]; twice {
		return fmt.Errorf("setting [%s] is given twice in %s, on lines %d and %d: keep one", name, d.path, line, value.Line)
	}
	items := []*yaml.Node{value}
	if value.Kind == yaml.SequenceNode {
		items = value.Content
	}
	var texts []string
	for _, item := range items {
		if yamltext.IsNull(item) {
			return fmt.Errorf("%s: setting [%s] must be a plain value, but has none: give one, in quotes if it begins with '#', or remove the line", d.at(item.Line), name)
		}
		if !isPlainScalar(item) {
			return fmt.Errorf("%s: setting [%s] must be a plain value", d.at(item.Line), name)
		}
		texts = append(texts, localfile.Text(item.Value)) // a block scalar ends with a line feed
	}
	d.values[name] = strings.Join(texts, ",")
	d.lines[name] = value.Line
	return nil
}

func (d *yamlFile) at(line int) string { return fmt.Sprintf("%s line %d", d.path, line) }

// isPlainScalar reports whether the value is a plain text, number, boolean or time: no
// alias, custom tag or null.
func isPlainScalar(n *yaml.Node) bool {
	if n.Kind != yaml.ScalarNode {
		return false
	}
	switch n.ShortTag() {
	case "!!str", "!!int", "!!float", "!!bool", "!!timestamp":
		return true
	}
	return false
}
