package settings

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"jeton/internal/system/machine"
	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/spelling"
	"jeton/model/clustersettings"
)

func unknownSetting(name, origin string) error {
	if meant := withoutValue(name); meant != name && Exists(meant) {
		return fmt.Errorf("setting [%s] in %s must be written as name: value, with a space after the colon", meant, origin)
	}
	if providerIn(name) != "" && strings.HasSuffix(name, ".rp.client_secret") {
		return fmt.Errorf("setting [%s] in %s cannot be used: put the secret in a file, and name that in [%s_file]", name, origin, name)
	}
	if advice := elasticsearchAdvice(withoutValue(name)); advice != "" {
		return fmt.Errorf("setting [%s] in %s is one of Elasticsearch's that Jeton does not have: %s", withoutValue(name), origin, advice)
	}
	unknown := fmt.Sprintf("unknown setting [%s] in %s: ", strings.Trim(quoted(name), `"`), origin)
	switch meant := spelling.Meant(name, append(namesLike(name), clustersettings.Names()...)); {
	case meant == "" && strings.Contains(name, ".oidc"):
		return fmt.Errorf("%sa provider's settings have the form [%s]; look them up in docs/access/providers.md", unknown, new(provider).setting("op.issuer"))
	case meant == "":
		return fmt.Errorf("%sremove it, or look up its name in docs/reference/settings.md", unknown)
	case Exists(meant):
		return fmt.Errorf("%sdid you mean [%s]?", unknown, meant)
	case meant != name:
		return fmt.Errorf("%sdid you mean [%s]? %s", unknown, meant, useClusterSettings(meant))
	}
	return fmt.Errorf("%s%s", unknown, useClusterSettings(name))
}

// withoutValue cuts a name off where a wrong separator has joined its value to it. The value may be
// a secret.
func withoutValue(name string) string {
	if at := strings.IndexAny(name, " \t:="); at >= 0 {
		return name[:at]
	}
	return name
}

// useClusterSettings says how to change a setting of the cluster.
func useClusterSettings(name string) string {
	return fmt.Sprintf("[%s] is a setting of the whole cluster; remove it here, and run: jeton settings set %s=VALUE", name, name)
}

// asVariable returns the JETON_… variable that name stands for, or "". That includes the forms that
// Elasticsearch's images accept: node.name and ES_SETTING_NODE_NAME.
func asVariable(name string) string {
	if upper := strings.ToUpper(name); strings.HasPrefix(upper, variablePrefix) {
		return upper
	}
	if setting, ok := strings.CutPrefix(machine.VariableName(name), "ES_SETTING_"); ok {
		return variablePrefix + strings.ReplaceAll(setting, "__", "_") // there __ is an underscore
	}
	if group, _, dotted := strings.Cut(name, "."); dotted && isGroup(group) {
		return variableOf(name)
	}
	return ""
}

// settingMeantBy returns the setting whose variable this one misspells or abbreviates, or "".
func settingMeantBy(variable string) string {
	words := func(variable string) string {
		return strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(variable, variablePrefix), "_", "."))
	}
	settings := map[string]string{} // by their words
	for _, name := range slices.Concat(allNames(), clustersettings.Names(), []string{"path.conf"}) {
		if providerIn(name) == "" { // JETON_CLIENT_ID is more likely a script's
			settings[words(variableOf(name))] = name
		}
	}
	candidates := slices.Sorted(maps.Keys(settings))
	if !strings.Contains(words(variable), ".") { // so is a single word, such as JETON_KEY
		return settings[spelling.Nearest(words(variable), candidates, 2)]
	}
	return settings[spelling.Meant(words(variable), candidates)]
}

// protectedVariable matches the groups of settings whose absence shows only after a loss or an incident.
var protectedVariable = lazyregexp.New(`(?i)^` + variablePrefix + `(BACKUP|PATH|XPACK)_`)

// checkUnknownVariable refuses a near miss. Other variables pass, because scripts have their own JETON_… names.
func (all *sources) checkUnknownVariable(name, text string) error {
	var advice string
	switch meant := settingMeantBy(asVariable(name)); {
	case meant == "" && !protectedVariable.MatchString(name):
		return nil
	case meant == "":
		advice = "remove it, or look up the name in docs/reference/settings.md"
	case all.values[meant] == text: // the node already does what was meant
		return nil
	case slices.Contains(clustersettings.Names(), meant):
		advice = useClusterSettings(meant)
	default:
		advice = "did you mean " + variableOf(meant) + "? Rename or remove it"
	}
	return fmt.Errorf("environment variable %s is not a setting of a node: %s", name, advice)
}

// withoutEffect refuses the settings of a feature that is off only because a further setting is missing.
// They are harmless leftovers if the feature was turned off by name.
func (all *sources) withoutEffect(s Settings) (mistakes []error) {
	for _, rule := range []struct {
		unused   bool
		settings []string // names, or the beginnings of names
		because  string
	}{
		{!s.HTTPTLS() && s.HTTPSSLEnabled == nil, []string{"xpack.security.http.ssl.certificate", "xpack.security.http.ssl.key"},
			"clients would be served without TLS: set [xpack.security.http.ssl.enabled] to true, or to false if you mean that"},
		{!*s.AuditEnabled && !all.isSetHere("xpack.security.audit.enabled"), []string{"path.logs", "xpack.security.audit.logfile."},
			"there would be no audit log: set [xpack.security.audit.enabled] to true, or to false if you mean that"},
		{s.BackupInterval == 0, []string{"backup."},
			"this node would make no backups: set [backup.interval], for example to 6h, or remove them"},
		{s.KubernetesStatefulSet == "", []string{"kubernetes.ca_config_map"},
			"this node would not publish the CA: set [kubernetes.stateful_set], or remove them"},
	} {
		var set []string
		for _, name := range allNames() {
			named := slices.ContainsFunc(rule.settings, func(beginning string) bool { return strings.HasPrefix(name, beginning) })
			if named && all.isSetHere(name) {
				set = append(set, fmt.Sprintf("[%s] in %s", name, all.origin[name]))
			}
		}
		if rule.unused && len(set) > 0 {
			mistakes = append(mistakes, fmt.Errorf("settings without effect: %s; %s", strings.Join(set, ", "), rule.because))
		}
	}
	return mistakes
}

// misnamedFiles refuses files in the config directory that were meant for the node, but are not read.
func misnamedFiles(configDir string) (mistakes []error) {
	exists := func(name string) bool {
		_, err := os.Stat(filepath.Join(configDir, name))
		return err == nil
	}
	meant := map[string]string{"jeton.yaml": FileName, "jeton.yml.txt": FileName, "roles.yaml": "roles.yml", "roles.yml.txt": "roles.yml"}
	if !exists(FileName) { // beside jeton.yml, it is left from a migration
		meant["elasticsearch.yml"] = FileName
	}
	for _, name := range slices.Sorted(maps.Keys(meant)) {
		if exists(name) {
			mistakes = append(mistakes, fmt.Errorf("%s is not read: rename it to %s, or move it out of the config directory", filepath.Join(configDir, name), meant[name]))
		}
	}
	return mistakes
}
