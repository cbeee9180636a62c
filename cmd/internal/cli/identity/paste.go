package identity

import (
	"errors"
	"os"

	"jeton/cmd/internal/cli"
	"jeton/model/token"
)

// readString reads an enrollment string from the terminal, or from all of stdin.
func readString(p *cli.Program) (token.Enrollment, error) {
	text, err := readText(p)
	if err != nil {
		return token.Enrollment{}, err
	}
	return token.FindEnrollment(text)
}

// readText need not decode UTF-16, because token.FindEnrollment skips NUL bytes.
func readText(p *cli.Program) (string, error) {
	if in, ok := p.Stdin.(*os.File); ok && cli.IsTerminalIn(in) {
		return cli.ReadPaste(in, p.Stderr, promptAfter)
	}
	data, err := p.ReadStdin("the enrollment string", cli.MaxSecretFile)
	if err == nil && len(data) == 0 {
		err = errors.New("stdin is empty: give the enrollment string from 'jeton token create --enroll' on stdin")
	}
	return string(data), err
}

// promptAfter keeps asking until the text has a string, which would otherwise reach the shell if it came late.
func promptAfter(text string) string {
	switch _, err := token.FindEnrollment(text); {
	case text == "":
		return "Paste the enrollment string (it is not shown): "
	case errors.Is(err, token.ErrNoEnrollment):
		return "There is no enrollment string yet. Paste the line with " + token.EnrollmentPrefix + "…, or press Ctrl-C: "
	case errors.Is(err, token.ErrDamagedEnrollment):
		return "The string is incomplete or damaged. Paste the rest or all of it, or press Ctrl-C: "
	}
	return ""
}
