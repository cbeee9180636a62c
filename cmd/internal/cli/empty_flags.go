package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// fallback is what a command uses in place of an empty flag: the variable if that is set, or else the default.
type fallback struct{ variable, otherwise string }

// fallbacks has the flags for which an empty value counts as no flag. That is usually a script's unset variable.
// The flags of credentials have their own messages.
var fallbacks = map[string]fallback{
	"account":           {"", "no account"},
	"cacert":            {"JETON_CACERT", "the default CA"},
	"config":            {"JETON_PATH_CONF", "the default directory"},
	"data":              {"", "a temporary directory"},
	"jwt-file":          {"JETON_JWT_FILE", "the default source of a JWT"},
	"names-file":        {"", "its argument"},
	"new-password-file": {"", "the terminal or stdin"},
	"node-url":          {"JETON_URL", "the default address"},
	"passphrase-file":   {"", "no passphrase"},
	"upstream-cacert":   {"", "the system's list of CAs"},
	"url":               {"JETON_URL", "the default address"},
	"value-file":        {"", "its argument"},
}

// warnAboutEmptyFlags names each empty flag that the command ignores, and what the command uses instead.
func (p *Program) warnAboutEmptyFlags(cmd *cobra.Command) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		instead, ignored := fallbacks[f.Name]
		if !ignored || f.Value.Type() != "string" || f.Value.String() != "" || f.DefValue != "" { // an empty value replaces a default
			return
		}
		used, value := instead.otherwise, p.Getenv(instead.variable)
		switch {
		case cmd.Flags().Changed("identity") && (f.Name == "url" || f.Name == "cacert"):
			used = "that of --identity"
		case instead.variable == "" || value == "" || !strings.Contains(f.Usage, instead.variable): // jeton enroll reads no variable
		case strings.Contains(value, "@"): // an address with a password
			used = instead.variable
		default:
			used = instead.variable + " (" + value + ")"
		}
		p.Notef("warning: --%s is empty, so the command uses %s instead", f.Name, used)
	})
}
