package settings

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"jeton/internal/clustersettings"
	"jeton/internal/system/machine"
	"jeton/internal/text/levenshtein"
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
	switch meant := levenshtein.Meant(name, append(namesLike(name), clustersettings.Names()...)); {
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

// looksLikeSetting reports whether the variable may be meant for this program. That includes
// the forms that Elasticsearch's images accept: node.name and ES_SETTING_NODE_NAME. meant is
// the name that this program would accept.
func looksLikeSetting(name string) (meant string, looks bool) {
	upper := strings.ToUpper(name)
	if strings.HasPrefix(upper, variablePrefix) {
		return upper, true
	}
	if setting, ok := strings.CutPrefix(machine.VariableName(name), "ES_SETTING_"); ok {
		return variablePrefix + strings.ReplaceAll(setting, "__", "_"), true // there __ is an underscore
	}
	if machine.VariableName(name) == "ES_PATH_CONF" {
		return "JETON_PATH_CONF", true
	}
	group, _, dotted := strings.Cut(name, ".")
	return variableOf(name), dotted && isGroup(group)
}

// didYouMean names the variable that was most likely meant, if there is one.
func didYouMean(variable string) string {
	known := []string{"JETON_PATH_CONF"}
	for _, name := range allNames() {
		known = append(known, variableOf(name))
	}
	for _, name := range clustersettings.Names() {
		if variable == variableOf(name) {
			return " (" + useClusterSettings(name) + ")"
		}
	}
	if nearest := levenshtein.Nearest(variable, known, 2); nearest != "" {
		return " (did you mean " + nearest + "?)"
	}
	return ""
}

// withoutEffect warns about settings that have no effect because of another setting.
func (all *sources) withoutEffect(s Settings) (warnings []string) {
	for _, rule := range []struct {
		unused   bool
		settings []string // names, or the beginnings of names
		because  string
	}{
		{!s.HTTPTLS(), []string{"xpack.security.http.ssl.certificate", "xpack.security.http.ssl.key"},
			"clients are served without TLS: set [xpack.security.http.ssl.enabled] to true"},
		{s.HTTPSSLCertificate != "" || !s.HTTPTLS(), []string{"http.certificate_names"},
			"clients do not see the certificate of the cluster's CA"},
		{!s.TokenService(), []string{"xpack.security.authc.token.timeout"},
			"the token service is off: set [xpack.security.authc.token.enabled] to true"},
		{!*s.AuditEnabled, []string{"path.logs", "xpack.security.audit.logfile."},
			"there is no audit log: set [xpack.security.audit.enabled] to true"},
		{s.BackupInterval == 0, []string{"backup."},
			"this node makes no backups: set [backup.interval], for example to 6h"},
		{s.KubernetesStatefulSet == "", []string{"kubernetes.ca_config_map"},
			"this node does not use Kubernetes' API: set [kubernetes.stateful_set]"},
		{s.HTTPHost != "" && s.TransportHost != "", []string{"network.host"},
			"[http.host] and [transport.host] are both set"},
	} {
		var set []string
		for _, name := range allNames() {
			named := slices.ContainsFunc(rule.settings, func(beginning string) bool { return strings.HasPrefix(name, beginning) })
			if named && all.isSetHere(name) {
				set = append(set, fmt.Sprintf("[%s] in %s", name, all.origin[name]))
			}
		}
		if rule.unused && len(set) > 0 {
			warnings = append(warnings, fmt.Sprintf("settings without effect: %s; %s", strings.Join(set, ", "), rule.because))
		}
	}
	return warnings
}

// otherSettingsFiles warns about files in the config directory that look like settings but
// are not read.
func otherSettingsFiles(configDir string) (warnings []string) {
	for _, pattern := range []string{"*.yml", "*.yaml"} {
		found, _ := filepath.Glob(filepath.Join(configDir, pattern))
		for _, path := range found {
			if name := filepath.Base(path); name != FileName && name != "roles.yml" {
				warnings = append(warnings, fmt.Sprintf("%s is not read: settings are in %s", path, filepath.Join(configDir, FileName)))
			}
		}
	}
	return warnings
}
