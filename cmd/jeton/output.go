package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/pflag"

	"jeton/internal/safetext"
	"jeton/internal/timevalue"
)

// choice is the value of a flag that takes one of a few words.
type choice struct {
	value   string
	choices []string
}

func (c *choice) String() string { return c.value }

func (c *choice) Type() string { return strings.Join(c.choices, "|") }

func (c *choice) Set(text string) error {
	if !slices.Contains(c.choices, text) {
		return fmt.Errorf("must be one of %s", strings.Join(c.choices, ", "))
	}
	c.value = text
	return nil
}

// apiTime is the value of a flag with a time that the API reads, such as 90d.
type apiTime string

func (t *apiTime) String() string { return string(*t) }

func (t *apiTime) Type() string { return "time" }

func (t *apiTime) Set(text string) error {
	if _, err := timevalue.Parse("", text); err != nil {
		return errors.New("must be a whole number with a unit, such as 90d, 12h or 30m")
	}
	*t = apiTime(text)
	return nil
}

// duration returns the time, or 0 if the flag was not given.
func (t apiTime) duration() time.Duration {
	d, _ := timevalue.Parse("", string(t)) // Set has checked it
	return d
}

// outputFlag adds -o. The first choice is the default.
func outputFlag(flags *pflag.FlagSet, choices ...string) *choice {
	c := &choice{choices[0], choices}
	flags.VarP(c, "output", "o", "output format")
	return c
}

// print prints v as JSON if -o asks for it, else what write writes.
func (p *program) print(output *choice, v any, write func(io.Writer) error) error {
	if output.value == "json" {
		return writeJSON(p.stdout, v)
	}
	out := &checkedWriter{w: p.stdout}
	return cmp.Or(write(out), out.err)
}

// checkedWriter remembers that a write failed, for code that does not check every one.
type checkedWriter struct {
	w   io.Writer
	err error
}

func (c *checkedWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.err = cmp.Or(c.err, err)
	return n, err
}

// text writes s for print.
func text(s string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, s)
		return err
	}
}

type table struct {
	header []string
	rows   [][]string
}

func (t table) write(w io.Writer) error {
	tw := newTableWriter(w, t.header)
	for _, row := range t.rows {
		if err := tw.add(row); err != nil {
			return err
		}
	}
	return tw.flush()
}

func writeJSON(w io.Writer, v any) error {
	data, err := marshal(v, "")
	if err == nil {
		_, err = w.Write(append(data, '\n'))
	}
	return err
}

// marshal returns indented JSON in which nothing can control a terminal. Lines after the
// first begin with prefix.
func marshal(v any, prefix string) ([]byte, error) {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent(prefix, "  ")
	err := encoder.Encode(v)
	return safetext.JSON(bytes.TrimSuffix(b.Bytes(), []byte("\n"))), err
}

// visible replaces what could control a terminal in text from elsewhere.
func visible(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) || safetext.Hidden(r) {
			return '?'
		}
		return r
	}, text)
}
