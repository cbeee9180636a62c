package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// synonyms has the words that people try from other programs, by the name of the command or flag that they mean.
// Each is only suggested, so that a guess never changes anything.
var synonyms = map[string]string{
	"create": "add new issue generate", "update": "edit set change modify patch allow deny grant rule rules",
	"list": "ls get show status", "show": "get describe info view lookup", "status": "show get list info",
	"delete": "rm remove del revoke", "revoke": "rm remove del delete disable", "remove": "rm delete del",
	"save": "create", "restore": "load", "set": "update", "password": "passwd", "cert": "certificate export",
	"join-token": "add create join", "start": "run serve server", "node": "cluster member members",
	"token": "key keys apikey", "service": "rule rules policy", "audit": "log logs events", "fleet": "guards proxies",
	"settings": "config", "login": "signin auth", "whoami": "auth", "logout": "signout", "budget": "quota",

	"--output": "--format --json", "--expires": "--ttl --lifetime", "--role": "--roles", "--version": "-v",
}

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

// UnknownCommand returns a word that is no command of cmd, as an error may show it. It hides a long word that
// resembles none, which may be a password.
func UnknownCommand(cmd *cobra.Command, word string) string {
	for name := range synonyms {
		if name == word || means(word, name) {
			return word
		}
	}
	if guesses(cmd, word) != nil {
		return word
	}
	return unexpected(word)
}

// unknownCommand says what to type instead of words that begin with no command of cmd.
func unknownCommand(cmd *cobra.Command, words ...string) string {
	message := fmt.Sprintf("unknown command %q for %q", UnknownCommand(cmd, words[0]), cmd.CommandPath())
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
	if names == nil {
		return message + ", which takes no arguments"
	}
	return message + ", which has: " + strings.Join(names, ", ")
}

// flagAdvice names the flag of cmd that an unknown one, such as --format, may mean. It returns "" if there is none.
func flagAdvice(cmd *cobra.Command, unknown string) (advice string) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && means(unknown, "--"+f.Name) {
			advice = "; did you mean '" + strings.TrimSpace("--"+f.Name+" "+Placeholder(f)) + "'?"
		}
	})
	return advice
}
