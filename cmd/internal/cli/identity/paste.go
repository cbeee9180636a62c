package identity

import (
	"errors"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"jeton/cmd/internal/cli"
	"jeton/security/token"
)

// readString reads an enrollment string from the terminal, or from all of stdin.
func readString(p *cli.Program) (token.Enrollment, error) {
	if in, ok := p.Stdin.(*os.File); ok && cli.IsTerminalIn(in) {
		return ask(in, p.Stderr)
	}
	text, err := p.ReadText("-", cli.MaxSecretFile)
	if err != nil {
		return token.Enrollment{}, errors.New(err.Error() + ": give the enrollment string from 'jeton token create --enroll' on stdin")
	}
	return parsePasted(text)
}

// ask does not show the string. It uses the raw mode, because macOS otherwise cuts a line at 1,024 bytes.
func ask(in *os.File, out io.Writer) (token.Enrollment, error) {
	before, err := term.MakeRaw(int(in.Fd()))
	if err != nil {
		return token.Enrollment{}, err
	}
	defer func() { _ = term.Restore(int(in.Fd()), before) }() // nothing else could repair the terminal
	terminal := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{in, out}, "")
	var text string
	for prompt := "Paste the enrollment string (it is not shown): "; ; prompt = "It is incomplete. Paste the rest, or press Enter: " {
		line, err := terminal.ReadPassword(prompt)
		if err != nil && !errors.Is(err, term.ErrPasteIndicator) {
			return token.Enrollment{}, errors.New("no enrollment string was given, so nothing was changed")
		}
		text += line + "\n"
		if e, err := parsePasted(text); !errors.Is(err, token.ErrDamagedEnrollment) || line == "" {
			return e, err
		}
	}
}

// parsePasted accepts a string among other words, such as the whole output of a command, or one that a mail
// program has broken into lines.
func parsePasted(text string) (token.Enrollment, error) {
	text = strings.ReplaceAll(text, token.EnrollmentPrefix, " "+token.EnrollmentPrefix) // a hidden input is often pasted twice
	words := strings.FieldsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("\"'`,=>", r) })
	var found *token.Enrollment
	failure := token.ErrNoEnrollment
	for i, word := range words {
		e, err := token.ParseEnrollment(word)
		if errors.Is(err, token.ErrDamagedEnrollment) && !errors.Is(failure, err) { // only once, so that the cost stays linear
			failure = err
			e, err = token.ParseEnrollment(strings.Join(words[i:], ""))
		}
		if err != nil {
			continue
		}
		if found != nil && found.Secret.Reveal() != e.Secret.Reveal() {
			return token.Enrollment{}, errors.New("the input has several enrollment strings: give only the one for this directory")
		}
		found = &e
	}
	if found == nil {
		return token.Enrollment{}, failure
	}
	return *found, nil
}
