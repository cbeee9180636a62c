package cli

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/internal/text/safetext"
	"jeton/internal/text/shell"
)

// Errors end up in the logs of build jobs, and people put secrets in the wrong place on a
// command line. A token can be recognised by its form, but a password cannot. So an error
// does not repeat a word that the command had no use for, unless it is too short to be one.

// unexpected returns a word that a command cannot use, as an error may show it.
func unexpected(word string) string {
	if len(word) < MinPassword {
		return word
	}
	return safetext.Redacted
}

// WithExtra joins the arguments of a command that takes only the first n of them.
func WithExtra(args []string, n int, separator string) string {
	shown := slices.Clone(args)
	for i := n; i < len(shown); i++ {
		shown[i] = unexpected(shown[i])
	}
	return strings.Join(shown, separator)
}

var flagName = regexp.MustCompile(`^[a-zA-Z_.-]*`)

// ParseError words an error of cobra or pflag without the values that they would repeat.
func ParseError(cmd *cobra.Command, err error) string {
	if words := cmd.Flags().Args(); cmd.HasSubCommands() && len(words) > 0 { // its flags are unknown for that reason
		return unknownCommand(cmd, words...)
	}
	if e, ok := errors.AsType[*pflag.NotExistError](err); ok {
		if e.GetSpecifiedShortnames() != "" {
			name := fmt.Sprintf("-%.1s", e.GetSpecifiedName())
			return "unknown flag: " + name + cmp.Or(flagAdvice(cmd, name), "; if this is a name that begins with a dash, put -- before it")
		}
		name := flagName.FindString(safetext.Redact(e.GetSpecifiedName()))
		return "unknown flag: --" + name + unexpected(strings.TrimPrefix(e.GetSpecifiedName(), name)) + flagAdvice(cmd, "--"+name)
	}
	if e, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return strings.ReplaceAll(e.Error(), strconv.Quote(e.GetValue()), strconv.Quote(unexpected(e.GetValue())))
	}
	if e, ok := errors.AsType[*pflag.InvalidSyntaxError](err); ok {
		return "bad flag syntax: " + unexpected(e.GetSpecifiedFlag())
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

// errorText makes the message of a failed command safe for a terminal and for a log.
func (p *Program) errorText(cmd *cobra.Command, message string) string {
	message = safetext.Lines(message)
	for _, secret := range p.misplacedSecrets(cmd) {
		if unexpected(secret) == secret {
			continue
		}
		for _, form := range []string{shell.Quote(secret), strconv.Quote(secret), secret} {
			word := regexp.MustCompile(`(^|[^\w-])` + regexp.QuoteMeta(safetext.Lines(form)) + `($|[^\w-])`)
			message = word.ReplaceAllString(message, "${1}"+safetext.Redacted+"${2}")
		}
	}
	return safetext.Redact(message)
}

// misplacedSecrets returns the words of the command line that are secrets from the
// environment, or that stand where the name of a secret's file belongs and are not a path.
func (p *Program) misplacedSecrets(cmd *cobra.Command) (secrets []string) {
	words := slices.Clone(cmd.Flags().Args())
	cmd.Flags().Visit(func(f *pflag.Flag) {
		value := f.Value.String()
		if strings.HasSuffix(f.Name, "-file") && f.Name != "output-file" && !looksLikePath(value) {
			secrets = append(secrets, value)
		}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			words = append(words, list.GetSlice()...)
		}
		words = append(words, value)
	})
	for _, name := range []string{"JETON_PASSWORD", "JETON_TOKEN", "ELASTIC_PASSWORD"} {
		if secret := p.Getenv(name); slices.Contains(words, secret) {
			secrets = append(secrets, secret)
		}
	}
	return secrets
}

// pathForm matches how people begin and end the names of files with secrets.
var pathForm = regexp.MustCompile(`(?i)^(~|\.\.?)/|\.(txt|token|password|passphrase|pass|pw|secret|key|pem|env)$`)

func looksLikePath(s string) bool {
	dir, _ := filepath.Split(s)
	return Exists(s) || filepath.IsAbs(s) || Exists(dir) || pathForm.MatchString(s)
}

// Notef prints a line to standard error, for a command that continues.
func (p *Program) Notef(format string, a ...any) {
	_, _ = fmt.Fprintln(p.Stderr, safetext.Redact(Visible(fmt.Sprintf(format, a...))))
}
