package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"jeton/internal/system/localfile"
	"jeton/internal/text/safetext"
)

// ConfigFlags say where a node's settings are.
type ConfigFlags struct {
	Dir      string
	Settings []string // name=value
}

func (c *ConfigFlags) Register(flags *pflag.FlagSet) {
	flags.StringVar(&c.Dir, "config", "", "config `directory` (JETON_PATH_CONF; default config)")
	flags.StringArrayVarP(&c.Settings, "setting", "E", nil, "a setting, as `name=value`; may be repeated")
}

// ConfigDir is the config directory that the flags and the environment name.
func (p *Program) ConfigDir(c ConfigFlags) string {
	return cmp.Or(c.Dir, p.Getenv("JETON_PATH_CONF"), "config")
}

// IsConfigDirNamed reports whether the user has chosen the config directory.
func (p *Program) IsConfigDirNamed(c ConfigFlags) bool {
	return c.Dir != "" || p.Getenv("JETON_PATH_CONF") != ""
}

// ESHomeConfigDir returns $ES_HOME/config, or "" if ES_HOME is not set.
func (p *Program) ESHomeConfigDir() string {
	if home := p.Getenv("ES_HOME"); home != "" {
		return filepath.Join(home, "config")
	}
	return ""
}

// SettingsDir is configDir for commands that also run without a config directory. One that
// was named must exist: with a mistyped name, every setting would have its default.
func (p *Program) SettingsDir(c ConfigFlags) (string, error) {
	dir := p.ConfigDir(c)
	err := CheckConfigDir(dir)
	if !p.IsConfigDirNamed(c) && errors.Is(err, fs.ErrNotExist) {
		return dir, nil
	}
	if errors.Is(err, errConfigIsFile) {
		return "", fmt.Errorf("--config or JETON_PATH_CONF: %w", err)
	}
	if err != nil {
		return "", fmt.Errorf("the config directory cannot be used: %w; correct --config or JETON_PATH_CONF, or create the directory", err)
	}
	return dir, nil
}

var errConfigIsFile = errors.New("is not a directory; name the directory that contains jeton.yml")

// CheckConfigDir returns nil if dir is a directory.
func CheckConfigDir(dir string) error {
	info, err := os.Stat(dir)
	if err == nil && !info.IsDir() {
		return &fs.PathError{Op: "open", Path: dir, Err: errConfigIsFile}
	}
	return err
}

func Exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func (p *Program) Warn(warnings []string) {
	for _, w := range warnings {
		fmt.Fprintf(p.Stderr, "WARNING: %s\n", safetext.Line(w))
	}
}

// WarnIfNotDurable takes the result of a write. If the write has taken effect and only its sync has failed, it prints
// a warning and returns nil. It returns other errors unchanged.
func (p *Program) WarnIfNotDurable(err error) error {
	if !errors.Is(err, localfile.ErrNotDurable) {
		return err
	}
	p.Notef("warning: %v; check the disk, and check the file after the machine's next start", err)
	return nil
}

// ToolError is a failure of a localTool.
type ToolError struct {
	Code    int
	Message string
	Help    string // only for a wrong command line
}

func (e *ToolError) Error() string { return e.Message }

// report prints the error as the Elasticsearch tools do.
func (e *ToolError) report(stderr io.Writer) int {
	fmt.Fprintf(stderr, "%s\nERROR: %s, with exit code %d\n", e.Help, e.Message, e.Code)
	return e.Code
}

// CheckParentDir fails if a file cannot be created because its directory does not exist.
func CheckParentDir(path string) error {
	dir := filepath.Dir(path)
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("cannot create %s: the directory %s does not exist, create it first", path, dir)
	case err == nil && !info.IsDir():
		return fmt.Errorf("cannot create %s: %s is not a directory", path, dir)
	}
	return nil // writing the file finds any other problem
}

// SameFile reports whether both paths lead to the same existing file.
func SameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}
