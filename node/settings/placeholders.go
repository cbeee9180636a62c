package settings

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
	"jeton/internal/text/lazyregexp"
)

// Bounds that keep a few placeholders from expanding to more than fits in memory.
const (
	maxPlaceholderDepth = 16
	maxExpandedValue    = maxFileSize // bytes
)

// placeholders replaces ${NAME} and ${NAME:default} in the values of jeton.yml, as Elasticsearch
// does. NAME is an environment variable or another setting. It works on parsed values and does
// not look at a replacement again, so a variable's value is always plain text.
type placeholders struct {
	all       *sources
	variables map[string]string
	hostname  func() (string, error)
	pending   map[string]bool // settings that are not expanded yet; false while one is being expanded
	used      map[string]bool // variables
}

// expandPlaceholders expands the effective values that come from the file, and returns the
// variables that it used.
func (all *sources) expandPlaceholders(file source, environ []string, hostname func() (string, error)) (used map[string]bool, err error) {
	p := placeholders{all, map[string]string{}, hostname, map[string]bool{}, map[string]bool{}}
	for _, e := range environ {
		name, text, _ := strings.Cut(e, "=")
		p.variables[machine.VariableName(name)] = localfile.Text(text)
	}
	for name, text := range file.values {
		if all.origin[name] == file.origin(name) && strings.Contains(text, "${") {
			p.pending[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.pending)) {
		if err := p.expandSetting(name); err != nil {
			return nil, err
		}
	}
	return p.used, nil
}

func (p *placeholders) expandSetting(name string) error {
	if !p.pending[name] {
		return nil
	}
	p.pending[name] = false
	defer delete(p.pending, name)
	text, where := p.all.values[name], fmt.Sprintf("setting [%s] in %s", name, p.all.origin[name])
	if why := whyLiteral(name, text); why != "" {
		p.all.warnings = append(p.all.warnings, where+" is used as it is written, without replacing placeholders: "+why)
		return nil
	}
	expanded, err := p.expand(text, 0)
	switch fallback, hasDefault := defaults().values[name]; {
	case err != nil:
		return fmt.Errorf("%s: %w", where, err)
	case expanded != "":
		p.all.values[name] = expanded
	case hasDefault: // ${NAME:} leaves the setting unset
		p.all.values[name], p.all.origin[name] = fallback, defaultOrigin
	default:
		delete(p.all.values, name)
	}
	return nil
}

// onePlaceholder matches a value that is a placeholder of a variable and nothing else. A random
// secret is never of this form.
var onePlaceholder = lazyregexp.New(`^\$\{[A-Za-z_]\w*(:[^{}]*)?\}$`)

// whyLiteral protects what already depends on the characters "${": a secret that other nodes
// share, and a directory with data. It returns "" for all other values.
func whyLiteral(name, text string) string {
	if isSecret(name) && !onePlaceholder.MatchString(text) {
		return "a secret is replaced only if it is one placeholder and nothing else"
	}
	if strings.HasSuffix(name, ".path") || strings.HasPrefix(name, "path.") {
		if _, err := os.Stat(text); err == nil {
			return "a directory with exactly this name exists; rename it to use the placeholders"
		}
	}
	return ""
}

func (p *placeholders) expand(text string, depth int) (string, error) {
	if depth > maxPlaceholderDepth {
		return "", fmt.Errorf("placeholders are more than %d levels deep", maxPlaceholderDepth)
	}
	var result strings.Builder
	for {
		before, rest, found := strings.Cut(text, "${")
		result.WriteString(before)
		if !found {
			return result.String(), nil
		}
		end := closingBrace(rest)
		if end < 0 {
			return "", errors.New("a placeholder has no closing '}'")
		}
		value, err := p.resolve(rest[:end], depth)
		if err != nil {
			return "", err
		}
		if result.WriteString(value); result.Len() > maxExpandedValue {
			return "", fmt.Errorf("the placeholders expand to more than %d bytes", maxExpandedValue)
		}
		text = rest[end+1:]
	}
}

// closingBrace returns the index of the '}' that ends a placeholder whose "${" precedes text, or -1.
func closingBrace(text string) int {
	open := 1
	for i := range len(text) {
		if strings.HasPrefix(text[i:], "${") {
			open++
		}
		if text[i] == '}' {
			if open--; open == 0 {
				return i
			}
		}
	}
	return -1
}

// resolve returns the value of the placeholder NAME or NAME:default. An empty variable counts
// as unset, as it does everywhere in the settings.
func (p *placeholders) resolve(placeholder string, depth int) (string, error) {
	name, fallback, hasFallback := strings.Cut(placeholder, ":")
	variable := machine.VariableName(name)
	if value := p.variables[variable]; value != "" {
		p.used[variable] = true
		return value, nil
	}
	if variable == "HOSTNAME" { // shells set it without exporting it, and systemd does not set it
		if host, err := p.hostname(); err == nil {
			return host, nil
		}
	}
	if value, err := p.setting(name); value != "" || err != nil {
		return value, err
	}
	switch {
	case strings.HasPrefix(fallback, "-"):
		return "", errors.New("a placeholder has the shell's form ${NAME:-default}: write ${NAME:default}, without the '-'")
	case hasFallback:
		return p.expand(fallback, depth+1)
	}
	return "", fmt.Errorf("cannot replace the placeholder %s: no environment variable or setting of this name has a value; set the variable for this command too, or give a default as ${NAME:default}", quoted("${"+name+"}"))
}

// setting returns the expanded value of another setting, or "".
func (p *placeholders) setting(name string) (string, error) {
	if !p.all.isSet(name) {
		return "", nil
	}
	if isSecret(name) {
		return "", fmt.Errorf("[%s] is a secret, and cannot be part of another setting", name)
	}
	if waiting, ok := p.pending[name]; ok && !waiting {
		return "", fmt.Errorf("the placeholder ${%s} refers to itself", name)
	}
	err := p.expandSetting(name)
	return p.all.values[name], err
}
