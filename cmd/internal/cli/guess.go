package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/internal/text/spelling"
)

// synonyms has the words that people try from other programs, by the name of the command or flag that they mean.
// Each is only suggested, so that a guess never changes anything.
var synonyms = map[string]string{
	"create": "add new issue generate", "update": "edit set change modify patch allow deny grant rule rules",
	"list": "ls get show status", "show": "get describe info view lookup", "status": "show get list info",
	"delete": "rm remove del revoke", "revoke": "rm remove del delete disable", "remove": "rm delete del",
	"save": "create", "restore": "load", "set": "update", "password": "passwd", "cert": "certificate export",
	"join-token": "add create join", "inspect": "credential credentials", "start": "run serve server", "node": "cluster member members",
	"token": "key keys apikey credential credentials", "service": "rule rules policy", "audit": "log logs events", "fleet": "guards proxies",
	"settings": "config", "login": "signin auth", "whoami": "auth", "logout": "signout", "budget": "quota",
	"docs": "doc documentation manual runbook runbooks",

	"--output": "--format --json", "--expires": "--ttl --lifetime --expiry --expiration", "--role": "--roles", "--version": "-v",
	"--listen": "--port", "--url": "--host --server", "--cacert": "--ca --insecure -k", "--user": "-u --username",
	"--rule": "--allow", "--yes": "--force",
}

// insteadOf has advice for the missing commands and flags that a synonym cannot explain.
var insteadOf = map[string]string{
	"guard --public":    "a guard gets its public paths from the cluster, so use 'jeton service update --public'",
	"guard --rule":      "a guard gets its rules from the cluster, so use 'jeton service update --rule'",
	"gateway --service": "give the service's URL as --upstream, or the names of services as --services",
	"renew --file":      "give the file as --token-file",
	"node ca":           "to print the CA's certificate, use 'jeton ca cert'",
	"jeton join":        joinAdvice,
	"node join":         joinAdvice,
	"settings unset":    "to restore a default, give no value, as in 'jeton settings set NAME='",
	"settings reset":    "to restore a default, give no value, as in 'jeton settings set NAME='",
	"service rename":    "a name cannot change, so create a service with the new name, move its guards and callers, and delete the old service",
	"users create":      "for a user of the whole cluster, use 'jeton user create', and for a user of this node alone, 'jeton users useradd'",
}

const joinAdvice = "to join a node, get a token with 'jeton node join-token', and run 'jeton start --join TOKEN' on the new machine"

func means(word, name string) bool { return slices.Contains(strings.Fields(synonyms[name]), word) }

// below returns the commands of cmd that the help shows and that match.
func below(cmd *cobra.Command, match func(name string) bool) (found []*cobra.Command) {
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() && match(c.Name()) {
			found = append(found, c)
		}
	}
	return found
}

// guesses returns the commands that the words after cmd may mean. The first word is no command of cmd.
func guesses(cmd *cobra.Command, words ...string) []*cobra.Command {
	word := words[0]
	if word == "" {
		return nil
	}
	isWord := func(name string) bool { return name == word }
	meansWord := func(name string) bool { return means(word, name) }
	if len(words) > 1 { // the verb comes first, as in 'jeton get accounts'
		for _, group := range below(cmd, func(name string) bool { return name == words[1] || name+"s" == words[1] }) {
			if found := append(below(group, isWord), below(group, meansWord)...); found != nil {
				return found
			}
		}
	}
	if found := below(cmd, meansWord); found != nil {
		return found
	}
	var found []*cobra.Command
	for _, group := range cmd.Commands() { // the group is missing, as in 'jeton revoke'
		found = append(found, below(group, isWord)...)
	}
	if found != nil {
		return found
	}
	cmd.SuggestionsMinimumDistance = 2
	return below(cmd, func(name string) bool { return slices.Contains(cmd.SuggestionsFor(word), name) })
}

// UnknownCommand returns a word that is no command of cmd, as an error may show it. It hides a word that
// resembles none and may be a password.
func UnknownCommand(cmd *cobra.Command, word string) string {
	for name := range synonyms {
		if name == word || means(word, name) {
			return word
		}
	}
	afterUser := cmd.Flags().Changed("user") || cmd.Flags().Arg(0) != word // the root command has no --user, so any flag before the word counts
	if guesses(cmd, word) != nil || isOrdinary(word) && !afterUser {
		return word
	}
	return unexpected(word)
}

// unknownCommand says what to type instead of words that begin with no command of cmd.
func unknownCommand(cmd *cobra.Command, words ...string) string {
	message := fmt.Sprintf("unknown command %q for %q", UnknownCommand(cmd, words[0]), cmd.CommandPath())
	if advice := insteadOf[cmd.Name()+" "+words[0]]; advice != "" {
		return message + "; " + advice
	}
	var names []string
	if meant := guesses(cmd, words...); meant != nil {
		for _, c := range meant {
			names = append(names, "'"+c.CommandPath()+"'")
		}
		return message + "; did you mean " + strings.Join(names, " or ") + "?"
	}
	for _, c := range below(cmd, func(string) bool { return true }) {
		names = append(names, c.Name())
	}
	return message + ", which has: " + strings.Join(names, ", ")
}

// flagNames returns the flags that the help shows, without --help.
func flagNames(flags *pflag.FlagSet) (names []string) {
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			names = append(names, f.Name)
		}
	})
	return names
}

// flagList returns a further line for an error, with the command's own flags.
func flagList(cmd *cobra.Command) string {
	if names := flagNames(cmd.LocalFlags()); names != nil {
		return "\nthis command's flags are: --" + strings.Join(names, ", --")
	}
	return ""
}

// flagAdvice says what an unknown flag, such as --format, may mean. It returns "" if nothing fits.
func flagAdvice(cmd *cobra.Command, unknown string) string {
	if advice := insteadOf[cmd.Name()+" "+unknown]; advice != "" {
		return "; " + advice
	}
	if cmd.Name()+" "+unknown == "create --replace" && below(cmd.Parent(), func(name string) bool { return name == "update" }) != nil {
		return "; to change a record, use '" + cmd.Parent().CommandPath() + " update', and to create or replace it, use 'jeton apply'"
	}
	word, names := strings.TrimLeft(unknown, "-"), flagNames(cmd.Flags())
	if args := strings.Fields(cmd.Use)[1:]; len(word) > 3 && len(args) > 0 && strings.Contains(args[0], strings.ToUpper(word)) {
		return "; give " + strings.ToUpper(word) + " as an argument, without a flag"
	}
	nearest := spelling.Nearest(word, names, min(len(word)/2, 2))
	for _, fits := range []func(name string) bool{
		func(name string) bool { return name == word || means(unknown, "--"+name) },
		func(name string) bool { return strings.Contains("-"+name+"-", "-"+word+"-") },
		func(name string) bool { return name == nearest || strings.HasPrefix(word, name+"-") },
	} {
		var meant []string
		for _, name := range names {
			if fits(name) {
				meant = append(meant, "'"+strings.TrimSpace("--"+name+" "+strings.Trim(Placeholder(cmd.Flag(name)), "'"))+"'")
			}
		}
		if meant != nil {
			return "; did you mean " + strings.Join(meant, " or ") + "?"
		}
	}
	return ""
}
