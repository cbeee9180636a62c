package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/safetext"
)

// Cobra has no types for these errors.
var (
	wrongCount     = lazyregexp.New(`^(?:accepts|requires) .*?(\d+) arg\(s\)`)
	exclusiveFlags = lazyregexp.New(`^if any flags in the group .*\[(.*)\] were all set$`)
)

// usageText says what is wrong with the command line.
func (p *Program) usageText(cmd *cobra.Command, err error) string {
	count := wrongCount.FindStringSubmatch(err.Error())
	switch given := cmd.Flags().NArg(); {
	case count != nil:
		if limit, _ := strconv.Atoi(count[1]); given > limit { // the pattern matches only digits
			return p.extraArgument(cmd, limit)
		}
		return missingArgument(cmd)
	case given > 0 && !cmd.HasSubCommands() && strings.HasPrefix(err.Error(), "unknown command "):
		return p.extraArgument(cmd, 0)
	}
	return ParseError(cmd, err)
}

// failureText explains the mistakes in a command line that are found only after it was parsed.
func failureText(err error) string {
	if set := exclusiveFlags.FindStringSubmatch(err.Error()); set != nil {
		return "give only one of --" + strings.ReplaceAll(set[1], " ", " and --")
	}
	text := err.Error() + systemAdvice(err) + nextStep(err)
	if page := citedPage.FindString(text); page != "" && !strings.Contains(text, "jeton docs") {
		text += "\nto read that page, run: jeton docs " + page
	}
	return text
}

// citedPage matches a page of the manual as messages name it.
var citedPage = lazyregexp.New(`\bdocs/[a-z]+/[a-z-]+\.md(#[\w-]+)?`)

// missingArgument names the first argument of the usage line. No command needs more than one.
func missingArgument(cmd *cobra.Command) string {
	if cmd.ValidArgs != nil {
		return "an argument is missing: give one of " + strings.Join(cmd.ValidArgs, ", ")
	}
	name := strings.TrimRight(strings.Fields(cmd.UseLine()[len(cmd.CommandPath()):])[0], ".|-")
	return "the argument " + name + " is missing" + cmp.Or(legend(cmd), ": give it after '"+cmd.CommandPath()+"'")
}

// accountAndName matches the usage line of a command that is Named.
var accountAndName = lazyregexp.New(`ACCOUNT\[?/NAME`)

// extraArgument explains the first argument after the limit of a command.
func (p *Program) extraArgument(cmd *cobra.Command, limit int) string {
	args := cmd.Flags().Args()
	if slices.ContainsFunc(args, func(arg string) bool { return strings.IndexAny(arg, "–—‘’“”") == 0 }) {
		return "an argument begins with a typographic dash or quote: type -- or ' in its place"
	}
	if f := p.flagWithoutValue(cmd); f != nil {
		return missingValue(f)
	}
	word := args[limit]
	message := fmt.Sprintf("unexpected argument %d (not shown, as it could be a secret)", limit+1)
	if unexpected(word) == word || Exists(word) || isRecordName(cmd, word) {
		message = fmt.Sprintf("unexpected argument %q", word)
	}
	takes, advice := "no arguments", "leave it out"
	if limit > 0 {
		takes, advice = "one argument, so nothing was changed", "run the command once for each argument"
	}
	if accountAndName.MatchString(cmd.Use) && isAccount(args[0]) && !strings.Contains(word, "/") {
		advice = "join the account and the name with a slash, as in shop/web/host1"
	}
	if cmd.Flag("services") != nil {
		advice = "give a service as --services NAME"
	}
	switch f := p.flagBefore(cmd, word); {
	case f == nil:
	case f.Name == "user":
		return message + "; give a password with --password-file or JETON_PASSWORD"
	case f.NoOptDefVal != "":
		return fmt.Sprintf("%s; --%s takes no separate value: write it alone, or as --%[2]s=false", message, f.Name)
	case f.Value.Type() == "stringArray", f.Value.Type() == "stringSlice":
		return fmt.Sprintf("%s; to give several values, repeat --%s before each", message, f.Name)
	default:
		return fmt.Sprintf("%s; if it belongs to --%s, put the whole value in quotes, and otherwise %s", message, f.Name, advice)
	}
	return message + ": this command takes " + takes + "; " + advice + ", or put a flag before a value" + flagList(cmd)
}

// flagWithoutValue returns a flag that has taken the next flag for its value, or nil.
func (p *Program) flagWithoutValue(cmd *cobra.Command) *pflag.Flag {
	var previous *pflag.Flag
	for _, arg := range p.args {
		var f *pflag.Flag
		if name, isFlag := strings.CutPrefix(arg, "--"); isFlag {
			f = cmd.Flag(name)
		}
		if f != nil && previous != nil && previous.NoOptDefVal == "" {
			return previous
		}
		previous = f
	}
	return nil
}

// flagBefore returns the flag that an argument directly follows, or nil.
func (p *Program) flagBefore(cmd *cobra.Command, arg string) *pflag.Flag {
	at := slices.Index(p.args, arg)
	for i := max(at-2, 0); i < at; i++ {
		name, _, joined := strings.Cut(p.args[i], "=")
		name, isFlag := strings.CutPrefix(name, "--")
		// --name=VALUE and a boolean flag are one word before the argument, and --name VALUE is two.
		if f := cmd.Flag(name); isFlag && f != nil && (joined || f.NoOptDefVal != "") == (i == at-1) {
			return f
		}
	}
	return nil
}

var flagName = lazyregexp.New(`^[a-zA-Z_.-]*`)

// ParseError words an error of cobra or pflag without the secrets that they would repeat.
func ParseError(cmd *cobra.Command, err error) string {
	if words := cmd.Flags().Args(); cmd.HasSubCommands() && len(words) > 0 { // a mistyped command also makes its flags unknown
		return unknownCommand(cmd, words...)
	}
	if e, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return unknownFlag(cmd, e)
	}
	if e, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return missingValue(e.GetFlag())
	}
	if e, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return invalidValue(e)
	}
	if e, ok := errors.AsType[*pflag.InvalidSyntaxError](err); ok {
		return "malformed flag " + unexpected(e.GetSpecifiedFlag()) + ": write two dashes and then its name"
	}
	// Cobra has no type for this error.
	rest, unknown := strings.CutPrefix(err.Error(), "unknown command ")
	quoted, _ := strconv.QuotedPrefix(rest)
	word, notQuoted := strconv.Unquote(quoted)
	if !unknown || notQuoted != nil {
		return err.Error()
	}
	return unknownCommand(cmd, word)
}

func unknownFlag(cmd *cobra.Command, e *pflag.NotExistError) string {
	dashAdvice, commandAdvice := "; if this is a name that begins with a dash, put -- before it", ""
	if strings.Contains(cmd.Use, "-- COMMAND") && cmd.Flags().NArg() > 0 {
		commandAdvice = "\nif the flag belongs to a command that jeton should run, put -- before that command"
		dashAdvice = ""
	}
	if letters := e.GetSpecifiedShortnames(); letters != "" {
		name := fmt.Sprintf("-%.1s", e.GetSpecifiedName())
		if long := flagName.FindString(letters); cmd.Flag(long) != nil {
			name = "-" + long
		}
		return "unknown flag: " + name + cmp.Or(flagAdvice(cmd, name), dashAdvice+flagList(cmd)) + commandAdvice
	}
	name := flagName.FindString(safetext.Redact(e.GetSpecifiedName()))
	return "unknown flag: --" + name + unexpected(strings.TrimPrefix(e.GetSpecifiedName(), name)) + cmp.Or(flagAdvice(cmd, "--"+name), flagList(cmd)) + commandAdvice
}

func missingValue(f *pflag.Flag) string {
	_, usage := pflag.UnquoteUsage(f)
	return fmt.Sprintf("--%s needs a value, as in --%[1]s %s (%s)", f.Name, Placeholder(f), usage)
}

func invalidValue(e *pflag.InvalidValueError) string {
	f, value := e.GetFlag(), e.GetValue()
	if strings.HasPrefix(value, "--") && f.NoOptDefVal == "" { // it has taken the next flag for its value
		return missingValue(f)
	}
	reason := strings.ReplaceAll(e.Unwrap().Error(), strconv.Quote(value), QuoteValue(value))
	switch {
	case f.Value.Type() == "uint16":
		reason = "must be a whole number from 0 to 65535"
	case f.Name == "output" && strings.ContainsAny(value, "./"):
		reason += "; this flag chooses a format, so to write a file, end the command with > FILE"
	case f.Name == "log-level":
		reason = "must be one of error, warn, info, debug"
	case f.Value.Type() == "stringSlice":
		reason = "has a stray double quote; separate the values only by commas"
	}
	return fmt.Sprintf("invalid value %s for --%s: %s", QuoteValue(value), f.Name, reason)
}
