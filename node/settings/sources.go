package settings

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/timevalue"
)

// sources are the values that were set, and where.
type sources struct {
	values   map[string]string // the effective text, by setting
	origin   map[string]string // where it was set, for errors
	warnings []string
	mistakes []error // for Settings.CheckMistakes
}

// source is one place that settings come from.
type source struct {
	values map[string]string           // setting → its text
	origin func(setting string) string // where the setting is in this source
}

func readSources(configDir string, overrides, environ []string, hostname func() (string, error)) (*sources, error) {
	file, err := readFile(filepath.Join(configDir, FileName))
	if err != nil {
		return nil, err
	}
	flags, err := readOverrides(overrides)
	if err != nil {
		return nil, err
	}
	variables, unknown := readEnvironment(environ, file, flags)
	all := &sources{values: map[string]string{}, origin: map[string]string{}}
	for _, s := range []source{defaults(), file, variables, flags} {
		all.add(s)
	}
	used, err := all.expandPlaceholders(file, environ, hostname)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(unknown)) {
		if !used[machine.VariableName(name)] {
			all.mistakes = append(all.mistakes, all.checkUnknownVariable(name, unknown[name]))
		}
	}
	return all, nil
}

// add overrides earlier sources with s, and warns about each value that it replaces.
func (all *sources) add(s source) {
	for _, name := range slices.Sorted(maps.Keys(s.values)) {
		text, origin := s.values[name], s.origin(name)
		if all.isSetHere(name) && all.values[name] != text {
			all.warnings = append(all.warnings, fmt.Sprintf("setting [%s] in %s is ignored: %s sets it too, and takes precedence", name, all.origin[name], origin))
		}
		all.values[name], all.origin[name] = text, origin
	}
}

// isSetHere reports whether a source other than the defaults sets the setting.
func (all *sources) isSetHere(name string) bool {
	return all.isSet(name) && all.origin[name] != defaultOrigin
}

func (all *sources) isSet(name string) bool {
	_, set := all.values[name]
	return set
}

// settings parses the values. Relative paths of secrets and certificates start at the config
// directory.
func (all *sources) settings(configDir string) (Settings, error) {
	var s Settings
	var err error
	if s.provider.Name, err = all.providerName(); err != nil {
		return Settings{}, err
	}
	for _, row := range s.table() {
		if !all.isSet(row.name) {
			continue
		}
		switch text := all.values[row.name]; {
		case row.format.parse(text):
			if row.format.duration && timevalue.HasCapitalM(text) {
				all.mistakes = append(all.mistakes, all.invalid(row.name, "it "+timevalue.ErrCapitalM.Error()))
			}
		case row.format.secret:
			return Settings{}, fmt.Errorf("setting [%s] in %s cannot be used: allowed is %s", row.name, all.origin[row.name], row.format.allowed)
		default:
			return Settings{}, all.invalid(row.name, "allowed is "+row.format.allowed)
		}
	}
	s.JoinSecretFile = relativeTo(configDir, s.JoinSecretFile)
	s.HTTPSSLCertificate = relativeTo(configDir, s.HTTPSSLCertificate)
	s.HTTPSSLKey = relativeTo(configDir, s.HTTPSSLKey)
	s.BackupPassphraseFile = relativeTo(configDir, s.BackupPassphraseFile)
	for i, p := range s.HTTPSSLCertificateAuthorities {
		s.HTTPSSLCertificateAuthorities[i] = relativeTo(configDir, p)
	}
	s.completeSeedHosts()
	return s, errors.Join(s.checkCertificate(), s.checkFormation(), s.provider.complete(configDir))
}

// invalid is the error about the effective value of a setting.
func (all *sources) invalid(name, why string) error {
	return fmt.Errorf("setting [%s] is %s in %s: %s", name, quoted(all.values[name]), all.origin[name], why)
}

func relativeTo(dir, path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// quoted quotes a value for an error, and truncates it if it is long.
func quoted(text string) string {
	const most = 60
	if runes := []rune(text); len(runes) > most {
		text = string(runes[:most]) + "…"
	}
	return fmt.Sprintf("%q", text)
}

const defaultOrigin = "the defaults"

func defaults() source {
	values := map[string]string{}
	for _, row := range new(Settings).table() {
		if row.fallback != "" {
			values[row.name] = row.fallback
		}
	}
	return source{values, func(string) string { return defaultOrigin }}
}

// readOverrides reads the values of -E flags.
func readOverrides(overrides []string) (source, error) {
	const origin = "-E"
	values := map[string]string{}
	for _, o := range overrides {
		name, text, found := strings.Cut(o, "=")
		if meant := withoutValue(name); !found || meant != name {
			if !Exists(meant) { // it may be a secret without its name
				return source{}, errors.New("-E has a value without the name of a setting: allowed is name=value")
			}
			return source{}, fmt.Errorf("-E %s: allowed is name=value", quoted(meant))
		}
		if !Exists(name) {
			return source{}, unknownSetting(name, origin)
		}
		if _, twice := values[name]; twice {
			return source{}, fmt.Errorf("setting [%s] is given twice with %s: keep one", name, origin)
		}
		values[name] = text
	}
	return source{values, func(string) string { return origin }}, nil
}

// variablePrefix begins the name of every variable that sets a setting.
const variablePrefix = "JETON_"

// readEnvironment reads JETON_… variables, and returns the unknown ones that look like settings.
func readEnvironment(environ []string, others ...source) (variables source, unknown map[string]string) {
	settings := map[string]string{} // variable → setting
	for _, name := range allNames() {
		settings[variableOf(name)] = name
	}
	values, unknown := map[string]string{}, map[string]string{}
	for _, e := range environ {
		name, text, _ := strings.Cut(e, "=")
		text = localfile.Text(text)
		variable := machine.VariableName(name)
		switch setting := cmp.Or(providerSettingOf(variable, others), settings[variable]); {
		case text == "" || reservedVariable(variable) || serviceLink.MatchString(e):
		case setting != "":
			values[setting] = text
		case asVariable(name) != "":
			unknown[name] = text
		}
	}
	origin := func(setting string) string { return "environment variable " + variableOf(setting) }
	return source{values, origin}, unknown
}

// serviceLink matches the variables that Kubernetes gives a pod for each Service. Those of a Service
// called jeton-http even include JETON_HTTP_PORT.
var serviceLink = lazyregexp.New(`^\w+_(SERVICE_(HOST|PORT\w*)=|PORT=(tcp|udp|sctp)://|PORT_\d+_(TCP|UDP|SCTP)\w*=)`)

// variableOf returns the environment variable that sets a setting.
func variableOf(setting string) string {
	return variablePrefix + strings.NewReplacer(".", "_", "-", "_").Replace(strings.ToUpper(setting))
}

// reservedVariable reports whether a variable belongs to the client commands.
func reservedVariable(name string) bool {
	switch name {
	case "JETON_URL", "JETON_USER", "JETON_PASSWORD", "JETON_TOKEN", "JETON_CACERT", "JETON_PATH_CONF", "JETON_JWT", "JETON_JWT_FILE", "JETON_LOGIN_DIR", "JETON_ALLOW_PLAIN_HTTP":
		return true
	}
	return false
}
