package record

import (
	"maps"
	"slices"

	"jeton/cmd/internal/cli"
	"jeton/internal/resource"
)

// PrintResult is Program.Changed for a command whose --replace keeps the settings that no flag names. In JSON, that
// result is "replaced", which scripts rely on.
func PrintResult(p *cli.Program, output *cli.Choice, name, result string) error {
	if result == "replaced" {
		return p.ChangedTo(output, name, result, name+" was merged with its previous settings")
	}
	return p.Changed(output, name, result)
}

// warnKeptAccess names the access that a service has after create --replace, although the command did not give it.
func warnKeptAccess(p *cli.Program, added rulesFlag, given, stored resource.Body) {
	kept := resource.Value[map[string]resource.Body](stored, "allow")
	for name := range added {
		delete(kept, name)
	}
	if len(kept) > 0 {
		p.Notef("warning: these rules stay: %s; remove a rule with --remove-rule", someOf(slices.Collect(maps.Keys(kept))))
	}
	if public := resource.Value[[]string](stored, "public"); given["public"] == nil && len(public) > 0 {
		p.Notef("warning: these paths stay public: %s; remove them with --public ''", someOf(public))
	}
}
