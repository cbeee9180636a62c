package cli

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

// synonyms has the words that people try from other programs, by the name of the command that they mean. Each is
// only suggested, so that a guess never changes anything.
var synonyms = map[string]string{
	"create": "add new issue generate", "update": "edit set change modify patch allow deny grant rule rules",
	"list": "ls get show status", "show": "get describe info view", "status": "show get list info",
	"delete": "rm remove del revoke", "revoke": "rm remove del disable", "remove": "rm delete del",
	"save": "create", "restore": "load", "set": "update", "password": "passwd", "cert": "certificate export",
	"join-token": "add create join", "start": "run serve server", "node": "cluster member members",
	"token": "key keys apikey", "service": "rule rules policy", "audit": "log logs events", "fleet": "guards proxies",
	"settings": "config", "login": "signin auth", "logout": "signout", "budget": "quota",
}

// guesses returns the commands that a word after cmd may mean, best first.
func guesses(cmd *cobra.Command, word string) []string {
	cmd.SuggestionsMinimumDistance = 2
	near := cmd.SuggestionsFor(word)
	for _, means := range []func(*cobra.Command) []*cobra.Command{
		func(c *cobra.Command) []*cobra.Command {
			return only(c, slices.Contains(strings.Fields(synonyms[c.Name()]), word))
		},
		func(c *cobra.Command) []*cobra.Command { // the group is missing, as in 'jeton revoke'
			return slices.DeleteFunc(slices.Clone(c.Commands()), func(below *cobra.Command) bool { return below.Name() != word })
		},
		func(c *cobra.Command) []*cobra.Command { return only(c, slices.Contains(near, c.Name())) },
	} {
		var found []string
		for _, c := range cmd.Commands() {
			for _, meant := range means(c) {
				if meant.IsAvailableCommand() {
					found = append(found, "'"+meant.CommandPath()+"'")
				}
			}
		}
		if found != nil {
			return found
		}
	}
	return nil
}

func only(cmd *cobra.Command, chosen bool) []*cobra.Command {
	if chosen {
		return []*cobra.Command{cmd}
	}
	return nil
}

// UnknownCommand returns a word that is no command of cmd, as an error may show it. It hides a long word that
// resembles none, which may be a password.
func UnknownCommand(cmd *cobra.Command, word string) string {
	if guesses(cmd, word) != nil {
		return word
	}
	return unexpected(word)
}

// unknownCommand says what to type instead of a word that is no command of cmd.
func unknownCommand(cmd *cobra.Command, word string) string {
	message := fmt.Sprintf("unknown command %s for %q", strconv.Quote(UnknownCommand(cmd, word)), cmd.CommandPath())
	if meant := guesses(cmd, word); meant != nil {
		return message + "; did you mean " + strings.Join(meant, " or ") + "?"
	}
	var names []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
	}
	if names == nil {
		return message + ", which takes no arguments"
	}
	return message + ", which has: " + strings.Join(names, ", ")
}
