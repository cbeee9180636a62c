package identity

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/model/token"
)

// attemptPrefix begins the name of a file that belongs to one enrollment string. It has the token's value from before
// the request is sent until the directory is complete. It is then empty, so that the string is not sent again: the
// cluster would take that for a second machine.
const attemptPrefix = ".enrollment-"

// nextURLFile is the name of the urlFile while the other files are replaced. Unlike a removal, a rename keeps
// the access rights of the urlFile. The packaged units know this name too.
const nextURLFile = ".url.next"

// A directory is one that is being enrolled.
type directory struct {
	path       string
	attempt    string // the name of that file
	value      token.Bearer
	mayReplace bool // --replace was given
	begun      bool // by this run
	finished   bool // by an earlier run
}

// openDirectory checks the directory, and finds the value that an earlier run has saved. It changes nothing that a
// guard or a proxy uses, so a string that is refused does no harm.
func openDirectory(p *cli.Program, path string, e token.Enrollment, mayReplace bool) (*directory, error) {
	if err := create(path); err != nil {
		return nil, err
	}
	path, err := enter(p, path)
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256([]byte(e.Secret.Reveal()))
	d := &directory{path: path, attempt: fmt.Sprintf("%s%x", attemptPrefix, digest[:8]), value: e.Bearer, mayReplace: mayReplace}
	return d, d.loadAttempt(d.checkGroup)
}

// loadAttempt reads what another run has saved for this string, or else calls ifAbsent while it holds the lock.
func (d *directory) loadAttempt(ifAbsent func() error) error {
	unlock, _, err := localfile.LockForEdit(d.file(tokenFile))
	if err != nil {
		return err
	}
	defer unlock()
	saved, err := localfile.ReadOrAbsent(d.file(d.attempt))
	if err != nil {
		return err
	}
	if err := d.checkFree(); err != nil {
		return err
	}
	if saved == nil {
		return ifAbsent()
	}
	if value, unfinished := token.ParseBearer(string(saved)); unfinished {
		d.value = value
		return nil
	}
	if d.finished = exists(d.file(tokenFile)); !d.finished {
		return fmt.Errorf("it has used this string, and its token was deleted since: get a new string with 'jeton token rotate %s --enroll'", d.value.QualifiedName())
	}
	return nil
}

// checkGroup refuses to take a token away from the group that shares it.
func (d *directory) checkGroup() error {
	if err := localfile.CheckReplaceable(d.file(tokenFile)); errors.Is(err, localfile.ErrGroup) {
		return fmt.Errorf("the file %s cannot be replaced, because %w", tokenFile, err)
	}
	return nil
}

// beginAttempt saves a new value for the token, unless another run has saved a value. All copies of the directory can
// enroll with a saved value, so call it only after a node has responded.
func (d *directory) beginAttempt() error {
	return d.loadAttempt(func() error {
		d.value.Secret, d.begun = token.NewSecret(), true
		err := localfile.Write(d.file(d.attempt), []byte(d.value.Encode()))
		if cause, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(err, localfile.ErrNotDurable) {
			// The next run must not send a value that a power cut could lose.
			return errors.Join(cause, os.Remove(d.file(d.attempt)))
		}
		return err
	})
}

// dropIfRefused removes this run's value if the cluster has refused it. An earlier run's value stays, because the
// cluster may have accepted that run's request.
func (d *directory) dropIfRefused(err error) {
	if refused, ok := errors.AsType[*client.Error](err); ok && refused.Type == "invalid_grant" && d.begun {
		_ = os.Remove(d.file(d.attempt)) // the refusal is the error to report
	}
}

// enter makes root continue as the directory's owner, who could otherwise plant a link to any file. It returns the
// path to use from then on: under systemd, the owner cannot reach the directory by its full path.
func enter(p *cli.Program, path string) (string, error) {
	if !p.OwnsProcess || os.Geteuid() != 0 {
		return path, nil
	}
	if err := os.Chdir(path); err != nil {
		return "", err
	}
	return ".", localfile.ActAsOwner(".")
}

// create leaves the mode of an existing directory alone. New parents are readable, so that it can be given to any user.
func create(path string) error {
	if exists(path) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(filepath.Clean(path)), 0o755); err != nil {
		return err
	}
	return localfile.MkdirPrivate(path)
}

func (d *directory) file(name string) string { return filepath.Join(d.path, name) }

// checkFree refuses to replace the files of another program, or without --replace those of a different token.
func (d *directory) checkFree() error {
	switch present, err := readToken(d.path); {
	case err == nil && !d.mayReplace && present.QualifiedName() != d.value.QualifiedName():
		return fmt.Errorf("it has the token %s; choose a different directory, or add --replace if nothing needs that token", cli.Visible(present.QualifiedName()))
	case err == nil:
		return nil
	case !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w; choose a different directory, or delete that file", err)
	}
	if len(d.attempts()) == 0 && (exists(d.file(caFile)) || exists(d.file(urlFile)) || exists(d.file(recordFile))) {
		return fmt.Errorf("its file %s, %s or %s would be replaced; choose a different directory", caFile, urlFile, recordFile)
	}
	return nil
}

// attempts returns the names of the files of all strings that the directory has seen.
func (d *directory) attempts() (names []string) {
	entries, _ := os.ReadDir(d.path) // it was locked, so it is readable
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), attemptPrefix) {
			names = append(names, entry.Name())
		}
	}
	return names
}

// finish writes the files, once the cluster has accepted the value. Existing ones keep their access rights.
func (d *directory) finish(p *cli.Program, urls []string, cas trust, cluster record, sameCluster bool) error {
	unlock, _, err := localfile.LockForEdit(d.file(tokenFile)) // a running guard may be renewing the previous value
	if err != nil {
		return err
	}
	defer unlock()
	// The previous token may reach the new addresses only if the cluster is the same. Otherwise the urlFile is absent
	// until the end, and no process sends a token meanwhile.
	addresses := urlFile
	if cluster.FirstUUID = readRecord(d.path).FirstUUID; !sameCluster {
		addresses, cluster.FirstUUID = nextURLFile, cluster.UUID
		if err := d.rename(urlFile, nextURLFile); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	// The token comes last, so that it never reaches the previous addresses.
	for _, f := range [][2]string{{caFile, string(cas.encode())}, {addresses, strings.Join(urls, ",") + "\n"}, {recordFile, cluster.encode()}, {tokenFile, d.value.Encode() + "\n"}} {
		if err := d.replace(f[0], f[1]); err != nil {
			return err
		}
	}
	if !sameCluster {
		if err := d.rename(nextURLFile, urlFile); err != nil {
			return err
		}
	}
	for _, name := range d.attempts() {
		if name != d.attempt {
			_ = d.replace(name, "") // its value is of no use
		}
	}
	return p.WarnIfNotDurable(localfile.Write(d.file(d.attempt), nil))
}

func (d *directory) rename(from, to string) error {
	if err := localfile.Rename(d.file(from), d.file(to)); err != nil {
		return err
	}
	return localfile.SyncDir(d.path)
}

// replace removes the file if the text is empty.
func (d *directory) replace(name, text string) error {
	if text != "" {
		_, err := localfile.WriteShared(d.file(name), []byte(text))
		return err
	}
	if err := os.Remove(d.file(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
