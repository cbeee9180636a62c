package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"golang.org/x/term"

	"jeton/internal/localfile"
)

// maxSecretFile bounds files with a password or a token, in bytes.
const maxSecretFile = 64 << 10

// readInput reads a file of at most limit bytes, or stdin for "-". name is for messages.
func (p *program) readInput(path string, limit int) (data []byte, name string, err error) {
	if path != "-" {
		data, err = localfile.ReadUpTo(path, limit)
		return data, path, err
	}
	if data, err = io.ReadAll(io.LimitReader(p.stdin, int64(limit)+1)); err != nil {
		return nil, "", fmt.Errorf("cannot read stdin: %w", err)
	}
	if len(data) > limit {
		return nil, "", fmt.Errorf("stdin is larger than %d bytes", limit)
	}
	return data, "stdin", nil
}

// readWith reads a file, or stdin for "-", with one of the decoders of package localfile. The
// result is never empty.
func (p *program) readWith(decode func([]byte) (string, error), path string, limit int) (string, error) {
	data, name, err := p.readInput(path, limit)
	if err != nil {
		return "", err
	}
	text, err := decode(data)
	switch {
	case err != nil:
		return "", fmt.Errorf("%s: %w", name, err)
	case text == "":
		return "", fmt.Errorf("%s is empty", name)
	}
	return text, nil
}

// readText reads a document of at most limit bytes as UTF-8 with line feeds.
func (p *program) readText(path string, limit int) (string, error) {
	return p.readWith(localfile.Decode, path, limit)
}

// readSecret reads a file that holds one password or passphrase, or stdin for "-".
func (p *program) readSecret(path string) (string, error) {
	return p.readWith(localfile.Secret, path, maxSecretFile)
}

// readToken reads a file that holds one token, or stdin for "-".
func (p *program) readToken(path string) (string, error) {
	return p.readWith(localfile.Token, path, maxSecretFile)
}

// readPassphrase reads the file of --passphrase-file, and warns if it has more than it seems to.
func (p *program) readPassphrase(path string) (string, error) {
	passphrase, err := p.readSecret(path)
	if err != nil {
		return "", fmt.Errorf("--passphrase-file: %w", err)
	}
	p.warn(doubtsAbout("the passphrase of --passphrase-file", passphrase))
	return passphrase, nil
}

// doubtsAbout returns a warning if a secret has characters that were probably not meant.
func doubtsAbout(what, secret string) (warnings []string) {
	if doubt := localfile.Doubt(secret); doubt != "" {
		return []string{what + " " + doubt}
	}
	return nil
}

// checkNewPassword refuses a password that is not text, which nobody could type and JSON
// cannot carry. It warns about one that is easy to mistype.
func checkNewPassword(password string) (warnings []string, err error) {
	if _, err := localfile.Decode([]byte(password)); err != nil {
		return nil, fmt.Errorf("the new password %w", errors.Unwrap(err))
	}
	return doubtsAbout("the new password", password), nil
}

// warnRefusedPassword names what may be wrong with the password in a refused Authorization header.
func (p *program) warnRefusedPassword(authorization string) {
	r := http.Request{Header: http.Header{"Authorization": {authorization}}}
	if _, password, ok := r.BasicAuth(); ok {
		p.warn(doubtsAbout("the refused password", password))
	}
}

var errMismatch = errors.New("the two passwords differ; nothing was changed")

// askNewPassword asks for a new password twice on the terminal. Without a terminal, stdin
// holds the password: one line, or the same line twice, as scripts write for a tool that
// asks twice.
func (p *program) askNewPassword(prompt, promptAgain string) (string, error) {
	password, terminal, err := p.ask(prompt)
	if err != nil {
		return "", err
	}
	if !terminal {
		return p.newPasswordFromStdin()
	}
	again, _, err := p.ask(promptAgain)
	if err == nil && again != password {
		err = errMismatch
	}
	return password, err
}

func (p *program) newPasswordFromStdin() (string, error) {
	text, err := p.readSecret("-")
	if err != nil {
		return "", fmt.Errorf("without a terminal, stdin must contain the new password: %w", err)
	}
	password, again, twice := strings.Cut(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
	if twice && again != password {
		return "", errMismatch
	}
	return password, nil
}

// askPassword asks on the terminal; ok is false without one.
func (p *program) askPassword(user string) (password string, ok bool, err error) {
	return p.ask(fmt.Sprintf("password of %s: ", user))
}

// ask asks on the terminal, without showing the answer; ok is false without a terminal.
func (p *program) ask(prompt string) (answer string, ok bool, err error) {
	f, ok := p.stdin.(*os.File)
	if !ok || !isTerminalIn(f) {
		return "", false, nil
	}
	fmt.Fprint(p.stderr, prompt)
	typed, err := term.ReadPassword(int(f.Fd()))
	fmt.Fprintln(p.stderr)
	return localfile.Text(string(typed)), true, err
}

// elasticPassword is the first password of the user elastic from the environment, or "".
func (p *program) elasticPassword() (string, error) {
	password, file := p.getenv("ELASTIC_PASSWORD"), p.getenv("ELASTIC_PASSWORD_FILE")
	switch {
	case password != "" && file != "":
		return "", errors.New("ELASTIC_PASSWORD and ELASTIC_PASSWORD_FILE are both set: remove one")
	case file == "-": // a file with this name: the environment has no stdin
		return p.readSecret("./-")
	case file != "":
		password, err := p.readSecret(file)
		if err != nil {
			return "", fmt.Errorf("ELASTIC_PASSWORD_FILE: %w", err)
		}
		return password, nil
	}
	return password, nil
}

func isTerminalIn(r io.Reader) bool {
	f, ok := r.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
