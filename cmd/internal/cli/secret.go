package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/term"

	jetonclient "jeton/client"
	"jeton/internal/system/localfile"
	"jeton/model/token"
)

const MinPassword = 6 // characters

// MaxSecretFile bounds files with a password or a token, in bytes.
const MaxSecretFile = 64 << 10

// ReadInput reads a file of at most limit bytes, or stdin for "-". name is for messages.
func (p *Program) ReadInput(path string, limit int) (data []byte, name string, err error) {
	if path != "-" {
		data, err = localfile.ReadUpTo(path, limit)
		switch {
		case err == nil:
		case token.HasSecret(path):
			err = errors.New("that is a secret, not the name of a file: put it into a file, or give - and write it to stdin")
		case path != "" && Exists(filepath.Join(path, "token")):
			err = fmt.Errorf("%w; give an enrolled directory with --identity, or name a file in it", err)
		case errors.Is(err, os.ErrNotExist) && limit == MaxSecretFile && !looksLikePath(path):
			err = fmt.Errorf("%w; check the path, and if you gave the secret itself, put it into a file", err)
		}
		return data, path, err
	}
	data, err = p.ReadStdin("input", limit)
	return data, "stdin", err
}

// stdinPatience is how long a command waits for the end of stdin before it says so.
const stdinPatience = 2 * time.Second

// ReadStdin reads all of stdin, which may have at most limit bytes. If that takes long, it says what it waits for,
// because a person who uses ssh without a terminal looks like a pipe.
func (p *Program) ReadStdin(what string, limit int) ([]byte, error) {
	noted := make(chan struct{})
	notice := time.AfterFunc(stdinPatience, func() {
		defer close(noted)
		p.Notef("waiting for %s on stdin; if you paste it, end with Enter and Ctrl-D (on Windows, Ctrl-Z and Enter)", what)
	})
	data, err := io.ReadAll(io.LimitReader(p.Stdin, int64(limit)+1))
	if !notice.Stop() {
		<-noted
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read stdin: %w", err)
	}
	if len(data) > limit {
		return nil, fmt.Errorf("stdin is larger than %d bytes", limit)
	}
	return data, nil
}

// ReadWith reads a file, or stdin for "-", with one of the decoders of package localfile. The
// result is never empty.
func (p *Program) ReadWith(decode func([]byte) (string, error), path string, limit int) (string, error) {
	data, name, err := p.ReadInput(path, limit)
	if err != nil {
		return "", err
	}
	text, err := decode(data)
	switch {
	case err != nil:
		return "", fmt.Errorf("%s: %w", name, err)
	case text == "" && path == "-":
		return "", errors.New("stdin is empty: pipe the input into this command")
	case text == "":
		return "", fmt.Errorf("%s is empty: check the command that should have written it", name)
	}
	return text, nil
}

// ReadText reads a document of at most limit bytes as UTF-8 with line feeds.
func (p *Program) ReadText(path string, limit int) (string, error) {
	return p.ReadWith(localfile.Decode, path, limit)
}

// ReadSecret reads a file that holds one password or passphrase, or stdin for "-".
func (p *Program) ReadSecret(path string) (string, error) {
	return p.ReadWith(localfile.Secret, path, MaxSecretFile)
}

// IsTyped reports whether a file's path stands for a terminal. A command must then ask for a secret, because
// the terminal would show what ReadInput reads.
func (p *Program) IsTyped(path string) bool { return path == "-" && IsTerminalIn(p.Stdin) }

// ReadToken reads a file that holds one token, or stdin for "-".
func (p *Program) ReadToken(path string) (string, error) {
	if p.IsTyped(path) {
		return p.askToken()
	}
	return p.ReadWith(localfile.Token, path, MaxSecretFile)
}

// askToken asks until the pasted text is more than blank lines and comments.
func (p *Program) askToken() (string, error) {
	text, err := ReadPaste(p.Stdin.(*os.File), p.Stderr, func(text string) string {
		if token, err := localfile.Token([]byte(text)); token == "" && err == nil {
			return "Paste the token (it is not shown): "
		}
		return ""
	})
	if err != nil {
		return "", err
	}
	return localfile.Token([]byte(text))
}

// FollowToken returns a Source that reads the token or JWT in the file of a flag each time. It fails if it
// cannot read the file now.
func (p *Program) FollowToken(flag, path string) (jetonclient.Source, error) {
	read := func(context.Context) (jetonclient.Secret, error) {
		token, err := p.ReadToken(path)
		if err == nil {
			err = CheckToken(token)
		}
		if err != nil {
			return "", fmt.Errorf("%s: %w", flag, err)
		}
		return jetonclient.Secret(token), nil
	}
	token, err := read(context.Background())
	if err != nil {
		return nil, err
	}
	if info, err := os.Stat(path); err != nil || path == "-" || !info.Mode().IsRegular() {
		return jetonclient.Static(token.Reveal()), nil // a pipe can be read only once
	}
	return read, nil
}

// ReadPassphrase reads the file of --passphrase-file, and warns if it has more than it seems to.
func (p *Program) ReadPassphrase(path string) (passphrase string, err error) {
	if !p.IsTyped(path) {
		passphrase, err = p.ReadSecret(path)
	} else if passphrase, err = p.AskSecret("passphrase of the backup: "); err == nil && passphrase == "" {
		err = errors.New("the passphrase is empty")
	}
	if err != nil {
		return "", fmt.Errorf("--passphrase-file: %w", err)
	}
	p.Warn(DoubtsAbout("the passphrase of --passphrase-file", passphrase))
	return passphrase, nil
}

// DoubtsAbout returns a warning if a secret has characters that were probably not meant.
func DoubtsAbout(what, secret string) (warnings []string) {
	if doubt := localfile.Doubt(secret); doubt != "" {
		return []string{what + " " + doubt}
	}
	return nil
}

// CheckNewPassword refuses a password that is not text, which nobody could type and JSON
// cannot carry. It warns about one that is easy to mistype.
func CheckNewPassword(password string) (warnings []string, err error) {
	if _, err := localfile.Decode([]byte(password)); err != nil {
		return nil, fmt.Errorf("the new password %w", errors.Unwrap(err))
	}
	return DoubtsAbout("the new password", password), nil
}

// warnRefusedPassword names what may be wrong with the password in a refused Authorization header.
func (p *Program) warnRefusedPassword(authorization string) {
	r := http.Request{Header: http.Header{"Authorization": {authorization}}}
	if _, password, ok := r.BasicAuth(); ok {
		p.Warn(DoubtsAbout("the refused password", password))
	}
}

var ErrMismatch = errors.New("the two passwords differ; nothing was changed")

// AskNewPassword asks for a new password twice on the terminal. Without a terminal, stdin
// holds the password: one line, or the same line twice, as scripts write for a tool that
// asks twice.
func (p *Program) AskNewPassword(prompt, promptAgain string) (string, error) {
	password, terminal, err := p.ask(prompt)
	if err != nil {
		return "", err
	}
	if !terminal {
		return p.newPasswordFromStdin()
	}
	again, _, err := p.ask(promptAgain)
	if err == nil && again != password {
		err = ErrMismatch
	}
	return password, err
}

func (p *Program) newPasswordFromStdin() (string, error) {
	text, err := p.ReadSecret("-")
	if err != nil {
		return "", fmt.Errorf("without a terminal, stdin must contain the new password: %w", err)
	}
	password, again, twice := strings.Cut(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
	if twice && again != password {
		return "", ErrMismatch
	}
	return password, nil
}

// askPassword asks on the terminal; ok is false without one.
func (p *Program) askPassword(user string) (password string, ok bool, err error) {
	return p.ask(fmt.Sprintf("password of %s: ", user))
}

// AskSecret asks on the terminal without showing the answer, or else reads a line from stdin.
func (p *Program) AskSecret(prompt string) (string, error) {
	answer, asked, err := p.ask(prompt)
	if !asked {
		fmt.Fprintln(p.Stderr, prompt)
		answer, err = p.readAnswer()
	}
	return localfile.Text(answer), err
}

// ask is askLine, but reads a paste that begins with an empty line to its end, so that the secret does not reach the
// shell. After any other line, it leaves what is typed ahead for the next prompt.
func (p *Program) ask(prompt string) (answer string, ok bool, err error) {
	if answer, ok, err = p.askLine(prompt); !ok || err != nil || answer != "" {
		return answer, ok, err
	}
	rest, err := RestOfPaste(p.Stdin.(*os.File))
	if lines := strings.FieldsFunc(rest, func(r rune) bool { return r == '\r' || r == '\n' }); len(lines) > 0 {
		answer = localfile.Text(lines[0])
	}
	return answer, true, err
}

// askLine asks on the terminal, without showing the answer; ok is false without a terminal.
func (p *Program) askLine(prompt string) (answer string, ok bool, err error) {
	f, ok := p.Stdin.(*os.File)
	if !ok || !IsTerminalIn(f) {
		return "", false, nil
	}
	fmt.Fprint(p.Stderr, prompt)
	typed, err := term.ReadPassword(int(f.Fd()))
	fmt.Fprintln(p.Stderr)
	return localfile.Text(string(typed)), true, err
}

// ElasticPassword is the first password of the user elastic from the environment, or "".
func (p *Program) ElasticPassword() (string, error) {
	password, file := p.Getenv("ELASTIC_PASSWORD"), p.Getenv("ELASTIC_PASSWORD_FILE")
	switch {
	case password != "" && file != "":
		return "", errors.New("ELASTIC_PASSWORD and ELASTIC_PASSWORD_FILE are both set: remove one")
	case file == "-": // a file with this name: the environment has no stdin
		return p.ReadSecret("./-")
	case file != "":
		password, err := p.ReadSecret(file)
		if err != nil {
			return "", fmt.Errorf("ELASTIC_PASSWORD_FILE: %w", err)
		}
		return password, nil
	}
	return password, nil
}

func IsTerminalIn(r io.Reader) bool {
	f, ok := r.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

func IsTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// Confirm asks a question, and returns nil only if the answer is yes. howToSkip ends the error for any
// other answer.
func (p *Program) Confirm(question, howToSkip string) error {
	fmt.Fprint(p.Stderr, question+" [y/N] ")
	answer, err := p.readAnswer()
	if !IsTerminalIn(p.Stdin) {
		fmt.Fprintln(p.Stderr) // no terminal has echoed a line feed
	}
	switch answer = strings.ToLower(strings.TrimSpace(localfile.Text(answer))); {
	case err != nil:
		return fmt.Errorf("cannot read the answer: %w; nothing was changed", err)
	case answer == "y", answer == "yes":
		return nil
	}
	return errors.New("nothing was changed: the answer was not y; " + howToSkip)
}

// readAnswer reads the first line of stdin, and leaves the rest for the password.
func (p *Program) readAnswer() (string, error) {
	line, err := readLine(p.Stdin, maxAnswerLine)
	if err != nil || !strings.Contains(line, "\x00") {
		return line, err
	}
	// In UTF-16, a line does not end at the byte of its line feed, so decode all of stdin.
	p.Stdin = io.MultiReader(strings.NewReader(line), p.Stdin)
	text, err := p.ReadText("-", MaxSecretFile)
	line, rest, _ := strings.Cut(text, "\n")
	p.Stdin = strings.NewReader(rest)
	return line, err
}

// maxAnswerLine bounds the line with y or N, in bytes.
const maxAnswerLine = 1 << 10

// readLine reads to the end of the line and no further: a password may follow.
func readLine(from io.Reader, limit int) (string, error) {
	var line []byte
	for one := make([]byte, 1); len(line) < limit; {
		n, err := from.Read(one)
		if n == 1 && one[0] == '\n' || errors.Is(err, io.EOF) {
			return string(append(line, one[:n]...)), nil
		}
		if err != nil {
			return "", err
		}
		line = append(line, one[:n]...)
	}
	return "", fmt.Errorf("the line is longer than %d bytes", limit)
}
