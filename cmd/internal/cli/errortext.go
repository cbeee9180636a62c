package cli

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/safetext"
	"jeton/internal/text/shell"
)

// Errors end up in the logs of build jobs, and people put secrets in the wrong place on a
// command line. A token can be recognised by its form, but a password cannot. So an error
// does not repeat a word that the command had no use for, unless it is too short to be one, or names
// a record. A password is unlikely in place of a command or a flag's value, so ordinary words are shown there.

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

var (
	// separators matches the punctuation of names, times, addresses and rules, but not the colon of USER:PASSWORD.
	separators = lazyregexp.New(`://|: |[ ,=/*]`)
	// ordinaryPart matches a word, or a number with its unit, such as orders, host1, GET, 1h30m or 04T13.
	ordinaryPart = lazyregexp.New(`^([a-z]*|[a-z]{1,4}\d|[A-Z]{1,7}|\d{1,5}[a-z]*|(\d{1,2}[dhmsTZ])+\d{0,2})(:\d{1,5}Z?)*:?$`)
	dateForm     = lazyregexp.New(`^(\d{4}-\d\d-\d\d[T ][\d:.+Z -]*|\w{1,8} [a-z]{1,7} ago)$`)
	capitalized  = lazyregexp.New(`^[A-Z][a-z]+$| [A-Z][a-z]+=`) // a single word, or the key of a rule
	secretLabel  = lazyregexp.New(`(?i)(pass\w*|pwd?|secret|token|key)=`)
	// takesRecordNames matches the commands that are given names such as shop/web, and no new password.
	takesRecordNames = lazyregexp.New(`^\S+ (account|audit|guard|service|token|trust)( |$)`)
)

// maxOrdinary is the length above which unbroken text may be a passphrase or an imported key.
const maxOrdinary = 15

// isOrdinary reports whether text has only short words and numbers, unlike a key or a strong password.
func isOrdinary(text string) bool {
	if len(text) < MinPassword || dateForm.MatchString(text) {
		return true
	}
	for _, word := range separators.Compiled().Split(capitalized.ReplaceAllStringFunc(text, strings.ToLower), -1) {
		for part := range strings.FieldsFuncSeq(word, func(r rune) bool { return strings.ContainsRune("-_.", r) }) {
			if len(word) > maxOrdinary || !ordinaryPart.MatchString(part) {
				return false
			}
		}
	}
	return !secretLabel.MatchString(text) && (len(text) <= maxOrdinary || strings.ContainsAny(text, "/=:"))
}

// isRecordName reports whether an extra argument is a name such as shop/web, in a place where no password is likely.
func isRecordName(cmd *cobra.Command, word string) bool {
	return takesRecordNames.MatchString(cmd.CommandPath()) && !cmd.Flags().Changed("user") && strings.Contains(word, "/") && isOrdinary(word)
}

// QuoteValue quotes the value of a flag that takes no secret, unless the value looks like a secret.
func QuoteValue(text string) string {
	if isOrdinary(text) {
		return strconv.Quote(text)
	}
	return safetext.Redacted
}

// ListFaults gives each of several faults its own line.
func ListFaults(faults []string) string {
	if len(faults) == 1 {
		return faults[0]
	}
	return fmt.Sprintf("correct these %d mistakes:\n  %s", len(faults), strings.Join(faults, "\n  "))
}

// splitFaults splits what follows "Validation Failed: 1: " in a response.
func splitFaults(numbered string) (faults []string) {
	for rest, more := strings.TrimSuffix(numbered, ";"), true; more; {
		var fault string
		fault, rest, more = strings.Cut(rest, fmt.Sprintf(";%d: ", len(faults)+2))
		faults = append(faults, fault)
	}
	return faults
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
	for _, arg := range p.args { // a flag does not keep a value that it has refused
		_, value, _ := strings.Cut(arg, "=")
		words = append(append(words, arg, value), strings.Fields(arg)...)
	}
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
var pathForm = lazyregexp.New(`(?i)^(~|\.\.?)/|\.(txt|token|password|passphrase|pass|pw|secret|key|pem|env)$`)

func looksLikePath(s string) bool {
	dir, _ := filepath.Split(s)
	return Exists(s) || filepath.IsAbs(s) || Exists(dir) || pathForm.MatchString(s)
}

// Notef prints a line to standard error, for a command that continues.
func (p *Program) Notef(format string, a ...any) {
	_, _ = fmt.Fprintln(p.Stderr, safetext.Redact(Visible(fmt.Sprintf(format, a...))))
}
