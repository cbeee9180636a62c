package client

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf16"

	"jeton/client/busyfile"
	"jeton/client/tokentext"
)

// A Secret is a token or a password. Packages fmt, log/slog and encoding/json show it as
// [redacted].
type Secret string

const redacted = "[redacted]"

// Reveal returns the secret's value.
func (s Secret) Reveal() string { return string(s) }

// Format implements [fmt.Formatter].
func (Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redacted) }

// MarshalText implements [encoding.TextMarshaler].
func (Secret) MarshalText() ([]byte, error) { return []byte(redacted), nil }

// A Source returns a token or a JWT. It is called each time that one is needed, and must be safe
// for concurrent use.
type Source func(context.Context) (Secret, error)

// Static returns a Source for a token that does not change.
func Static(token string) Source {
	return func(context.Context) (Secret, error) { return Secret(token), nil }
}

// File returns a Source that reads a file each time, so that it follows a rotated token, or a JWT
// that Kubernetes replaces. Like the commands, it ignores blank lines, comments that begin with #,
// and quotes around the token.
func File(path string) Source {
	return func(context.Context) (Secret, error) {
		text, err := readText(path)
		if err != nil {
			return "", err
		}
		var token Secret
		if text, _, err = tokentext.Find(text); err == nil {
			token, err = oneToken(text)
		}
		if err != nil {
			return "", fmt.Errorf("%s: %w", path, err)
		}
		return token, nil
	}
}

// read returns a token that is safe in a header.
func (s Source) read(ctx context.Context) (Secret, error) {
	token, err := s(ctx)
	if err == nil {
		token, err = oneToken(token.Reveal())
	}
	if err != nil {
		return "", fmt.Errorf("jeton: cannot get the credential: %w", err)
	}
	return token, nil
}

func oneToken(text string) (Secret, error) {
	switch text = strings.TrimSpace(text); {
	case text == "":
		return "", errors.New("the token is empty")
	case strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "", errors.New("the token must be one line of ASCII without spaces")
	}
	return Secret(text), nil
}

const maxFile = 4 << 20

// readText reads a file as editors and shells save it: in UTF-8, or in UTF-16 with a byte order mark, and
// with any line endings.
func readText(path string) (string, error) {
	file, err := busyfile.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxFile+1))
	switch {
	case err != nil:
		return "", err
	case len(data) > maxFile:
		return "", fmt.Errorf("%s is larger than %d bytes", path, maxFile)
	}
	text := string(data)
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if len(data) >= 2 && order.Uint16(data) == 0xFEFF {
			units := make([]uint16, len(data)/2)
			for i := range units {
				units[i] = order.Uint16(data[2*i:])
			}
			text = string(utf16.Decode(units))
		}
	}
	if strings.Contains(text, "\x00") {
		return "", fmt.Errorf("%s has NUL bytes, so it may be UTF-16 without a byte order mark, UTF-32 or binary data: save it as UTF-8 text", path)
	}
	return plainText.Replace(text), nil
}

// plainText removes byte order marks, and unifies line endings. Building it costs more than reading a token.
var plainText = strings.NewReplacer("\ufeff", "", "\r\n", "\n", "\r", "\n")
