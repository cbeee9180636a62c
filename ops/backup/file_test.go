package backup

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestASaveRemovesTheFilesOfKilledSaves(t *testing.T) {
	dir := t.TempDir()
	leave := func(name, content string, age time.Duration) string {
		path, at := filepath.Join(dir, name), time.Now().Add(-age)
		if err := errors.Join(os.WriteFile(path, []byte(content), 0o600), os.Chtimes(path, at, at)); err != nil {
			t.Fatal(err)
		}
		return name
	}
	temporaryOf := func(target string) (name string) {
		_, _, _ = WriteFile(filepath.Join(t.TempDir(), target), false, "", func(w io.Writer) error {
			name = filepath.Base(w.(*os.File).Name())
			return io.ErrUnexpectedEOF
		})
		return name
	}
	leave(temporaryOf("monday"), header, 24*time.Hour)
	var encrypted strings.Builder
	if err := Encrypt(&encrypted, "a long passphrase", func(io.Writer) error { return nil }); err != nil {
		t.Fatal(err)
	}
	leave(temporaryOf("encrypted"), encrypted.String(), 24*time.Hour)
	ofAge := leave(".secrets.123.tmp", strings.Replace(encrypted.String(), " 16\n", " 18\n", 1), 24*time.Hour)
	running := leave(temporaryOf("concurrent"), header, time.Minute)
	foreign := leave(".notes.123.tmp", "the file of a different program", 24*time.Hour)
	complete := leave("sunday", header, 48*time.Hour)

	// A save that fails must make room too, because the leftovers may have filled the disk.
	full := errors.New("the disk is full")
	if _, _, err := WriteFile(filepath.Join(dir, "tuesday"), false, "", func(io.Writer) error { return full }); !errors.Is(err, full) {
		t.Fatal(err)
	}
	wantFiles(t, dir, running, foreign, ofAge, complete)
}
