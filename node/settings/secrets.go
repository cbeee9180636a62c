package settings

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"
	"unicode/utf8"

	"jeton/internal/system/localfile"
	"jeton/internal/text/shell"
	"jeton/model/token"
)

// isSecret reports whether the value of a setting must stay out of messages.
func isSecret(name string) bool { return name == "cluster.join_secret" }

// HasJoinSecret reports whether a join secret is set, directly or by its file.
func (s Settings) HasJoinSecret() bool { return s.JoinSecretFile != "" || s.JoinSecret.Reveal() != "" }

// ReadJoinSecret returns the secret from the setting or from the file.
func (s Settings) ReadJoinSecret() (token.Secret, error) {
	if s.JoinSecretFile == "" {
		return s.JoinSecret, nil
	}
	secret, err := readJoinSecret(s.JoinSecretFile)
	if err != nil {
		return token.Secret{}, fmt.Errorf("setting [cluster.join_secret_file]: %w", err)
	}
	return secret, nil
}

func readJoinSecret(path string) (token.Secret, error) {
	data, err := ReadSecretFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return token.Secret{}, fmt.Errorf("%w: make it once with `%s`, and give the same file to all nodes", err, shell.Command("jeton join-secret", path))
	}
	if err != nil {
		return token.Secret{}, err
	}
	text, err := localfile.Secret(data)
	if err != nil {
		return token.Secret{}, fmt.Errorf("%s %w", path, err)
	}
	if !utf8.ValidString(text) {
		return token.Secret{}, fmt.Errorf("%s %s: allowed is UTF-8 or UTF-16 text of %s", path, localfile.Doubt(text), joinSecretAllowed)
	}
	secret, ok := parseJoinSecret(text)
	if !ok {
		return token.Secret{}, fmt.Errorf("%s cannot be used: allowed is %s", path, joinSecretAllowed)
	}
	return secret, nil
}

// Bounds of the join secret, without surrounding spaces.
const (
	MinJoinSecret = 32      // characters
	MaxJoinSecret = 4 << 10 // bytes
)

const joinSecretAllowed = "32 characters or more and at most 4096 bytes, the same on every node, such as `openssl rand -hex 32` prints"

func parseJoinSecret(text string) (token.Secret, bool) {
	text = strings.TrimSpace(localfile.Text(text))
	return token.SecretFrom(text), utf8.ValidString(text) && utf8.RuneCountInString(text) >= MinJoinSecret && len(text) <= MaxJoinSecret
}

func joinSecretFormat(field *token.Secret) format {
	f := into(field, joinSecretAllowed, parseJoinSecret)
	f.secret = true
	return f
}

// ReadSecretFile reads a file with a secret. It refuses a file that everybody can read.
func ReadSecretFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Mode().Perm()&0o007 != 0 && runtime.GOOS != "windows" {
		return nil, fmt.Errorf("every user of this machine can read %s (mode %04o): chmod 600, or 640 for a group", path, info.Mode().Perm())
	}
	return localfile.Read(path)
}

// doubtfulSecrets warns about secret files with characters that were probably not meant. It
// ignores errors, which the code that uses a secret reports.
func (s Settings) doubtfulSecrets() (warnings []string) {
	check := func(setting, path string, used func(string) string) {
		if path == "" {
			return
		}
		data, _ := ReadSecretFile(path)
		secret, _ := localfile.Secret(data)
		if doubt := localfile.Doubt(used(secret)); doubt != "" {
			warnings = append(warnings, fmt.Sprintf("setting [%s]: the secret in %s %s", setting, path, doubt))
		}
	}
	check("cluster.join_secret_file", s.JoinSecretFile, strings.TrimSpace)
	check("backup.passphrase_file", s.BackupPassphraseFile, func(whole string) string { return whole })
	return warnings
}
