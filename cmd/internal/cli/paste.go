package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/term"
)

// This file, with paste_*.go, reads what a person pastes into a terminal, without showing it. It reads each paste
// to its end, because the shell would run the remaining lines, and keep them in its history.

const (
	pastePause = 200 * time.Millisecond // a pause of this length ends a paste
	maxPaste   = 256 << 10              // bytes

	ctrlC, ctrlD = "\x03", "\x04" // they are ordinary input in raw mode
)

var errInterrupted = errors.New("the input was interrupted, so nothing was changed")

// ReadPaste collects lines until prompt returns "" for the text so far, and then adds the rest of the paste. It uses the
// raw mode, because macOS otherwise cuts a line at 1,024 bytes.
func ReadPaste(in *os.File, out io.Writer, prompt func(text string) string) (text string, err error) {
	before, err := term.MakeRaw(int(in.Fd()))
	if err != nil {
		return "", err
	}
	defer func() { _ = term.Restore(int(in.Fd()), before) }() // nothing else could repair the terminal
	for next := prompt(""); next != "" && err == nil; next = prompt(text) {
		fmt.Fprint(out, next)
		text, err = appendPastedLines(text, in)
		fmt.Fprint(out, "\r\n")
	}
	if text += drainPaste(in); strings.Contains(text, ctrlC) {
		return "", errInterrupted
	}
	return text, err
}

// RestOfPaste returns what was pasted after the line that the caller has read. On Windows, it discards that text.
func RestOfPaste(in *os.File) (string, error) {
	return ReadPaste(in, io.Discard, func(string) string { return "" })
}

// appendPastedLines waits for the end of a line.
func appendPastedLines(text string, in *os.File) (string, error) {
	for buffer := make([]byte, 4096); len(text) < maxPaste; {
		n, err := in.Read(buffer)
		keys := string(buffer[:n])
		switch text += keys; {
		case strings.ContainsAny(keys, "\r\n") && !strings.Contains(keys, ctrlC):
			return text, nil
		case err != nil, strings.ContainsAny(keys, ctrlC+ctrlD):
			return "", errInterrupted
		}
	}
	return "", fmt.Errorf("the pasted text is larger than %d bytes: paste only the secret", maxPaste)
}
