package cli

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// meanings explains the placeholders whose form a new user cannot guess.
var meanings = [][2]string{
	{"ACCOUNT", "a service account, such as shop/web"},
	{"SERVICE", "a service, such as shop/orders"},
	{"PATTERN", "a name in which * stands for any text, such as 'shop/*'"},
}

// Placeholder returns what the help shows after a flag's name: its choices, or the word that its usage has in
// backquotes, or else its type. A boolean flag has none.
func Placeholder(f *pflag.Flag) string {
	word, _ := pflag.UnquoteUsage(f)
	if strings.Contains(word, "|") {
		return word
	}
	return strings.ToUpper(word)
}

const helpWidth = 100

// FlagUsages is the list of flags in the help. pflag's own shows [=true|false] after every boolean flag.
func FlagUsages(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.VisitAll(func(f *pflag.Flag) {
		copied := *f
		_, copied.Usage = pflag.UnquoteUsage(f)
		copied.Value, copied.NoOptDefVal = label(Placeholder(f)), ""
		if f.DefValue == "[]" || f.DefValue == "0s" {
			copied.DefValue = ""
		}
		shown.AddFlag(&copied)
	})
	return shown.FlagUsagesWrapped(helpWidth)
}

// label is the value of a flag that is only shown.
type label string

func (l label) Type() string   { return string(l) }
func (label) String() string   { return "" }
func (label) Set(string) error { return nil }

// legend explains the placeholders of a command's usage line. An annotation that is named like a placeholder
// replaces the placeholder's usual meaning.
func legend(cmd *cobra.Command) (lines string) {
	for _, m := range meanings {
		if strings.Contains(cmd.Use, m[0]) {
			lines += "\n" + m[0] + " is " + cmp.Or(cmd.Annotations[m[0]], m[1]) + "."
		}
	}
	return lines
}

const usageTemplate = `Usage:
  {{.UseLine}}
{{with legend .}}{{.}}
{{end}}{{with .Example}}
Examples:
{{.}}
{{end}}{{range $group := .Groups}}
{{.Title}}
{{range $.Commands}}{{if eq .GroupID $group.ID}}{{template "command" .}}{{end}}{{end}}
{{- end}}{{if .HasSubCommands}}
{{if .Groups}}Other commands:{{else}}Commands:{{end}}
{{range .Commands}}{{if not .GroupID}}{{template "command" .}}{{end}}{{end}}
{{- end}}{{if .HasAvailableLocalFlags}}
Flags:
{{flagUsages .LocalFlags}}
{{- end}}{{if .HasAvailableInheritedFlags}}
Shared flags:
{{flagUsages .InheritedFlags}}
{{- end}}{{if .HasSubCommands}}
Run '{{.CommandPath}} COMMAND --help' for more about a command.
{{end}}
{{- define "command"}}{{if .IsAvailableCommand}}  {{rpad .Name .NamePadding}} {{.Short}}
{{end}}{{end}}`

// Cobra has these settings only for the whole process.
func init() {
	cobra.EnableCommandSorting = false // the most used commands come first
	cobra.AddTemplateFunc("flagUsages", FlagUsages)
	cobra.AddTemplateFunc("legend", legend)
}
