package node

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"jeton/internal/problem"
	"jeton/internal/system/localfile"
	"jeton/internal/text/shell"
	"jeton/node/settings"
)

// checkPermissions returns the first missing permission that would stop the next start. It leaves out the files
// without which a member still starts, such as the join secret, and other users' files, such as lost+found.
func (n *Node) checkPermissions() error {
	s := n.opts.Settings
	read := []string{filepath.Join(n.opts.ConfigDir, settings.FileName)}
	write := []string{n.id.path(raftLog), n.id.path(raftDir + "/snapshots")}
	read = append(read, write...)
	for _, name := range identityFiles {
		read = append(read, n.id.path(name))
	}
	if s.HTTPTLS() {
		read = append(append(read, s.HTTPSSLCertificate, s.HTTPSSLKey), s.HTTPSSLCertificateAuthorities...)
	}
	for i, file := range n.audit {
		dir := cmp.Or(s.PathLogs, n.id.path("logs"))
		if i == denialsFile {
			dir = n.id.path(denialsDir)
		}
		if !file.pipe { // a start does not open a pipe
			write = append(write, filepath.Join(dir, fileName(s.ClusterName)+file.end+".json"))
		}
	}
	err := cmp.Or(localfile.CheckOwned(n.id.dir), localfile.CheckOwned(n.id.path(raftDir)))
	for _, path := range read {
		err = cmp.Or(err, localfile.CheckReadPermission(path))
	}
	for _, path := range write {
		err = cmp.Or(err, localfile.CheckWritePermission(path))
	}
	return err
}

// watchPermissions only reports. A missing permission is not damage, so it must not cause a repair.
func (n *Node) watchPermissions() {
	err := n.checkPermissions()
	if err == nil {
		n.findings.restartBlocked.Store(nil)
		return
	}
	cause, remedy := explainOwner(err, n.id.dir, n.opts.ConfigDir)
	p := problem.RestartBlocked.At(n.Name(), fmt.Sprintf("%s works, but cannot start again: %v%s", n.Name(), err, cause),
		"do not stop the node; "+cmp.Or(remedy, "correct the permissions of that path"))
	if n.findings.restartBlocked.Swap(&p) == nil {
		n.log.Error(p.String())
	}
}

// ExplainOwner adds the cause and the remedy to an error about a path that belongs to a different user.
// It returns other errors unchanged. dirs are the node's own directories.
func ExplainOwner(err error, dirs ...string) error {
	if cause, remedy := explainOwner(err, dirs...); cause != "" {
		return fmt.Errorf("%w%s; start the node as its usual user, or %s", err, cause, remedy)
	}
	return err
}

func explainOwner(err error, dirs ...string) (cause, remedy string) {
	denied, ok := errors.AsType[*fs.PathError](err)
	if !ok || !errors.Is(denied, fs.ErrPermission) {
		return "", ""
	}
	path, _ := filepath.Abs(denied.Path) // it fails only without a working directory
	info, err := os.Stat(path)
	for ; err != nil; info, err = os.Stat(path) { // find the directory that hides the file
		if path == filepath.Dir(path) {
			return "", ""
		}
		path = filepath.Dir(path)
	}
	owner, self := localfile.OwnerAndSelf(info)
	if owner == self {
		return "", ""
	}
	cause = fmt.Sprintf(" (%s belongs to %s, but the node runs as %s)", path, owner, self)
	for _, dir := range dirs { // never advise a chown of a shared directory, such as /var/lib
		dir, _ = filepath.Abs(dir)
		if below, err := filepath.Rel(dir, path); err == nil && filepath.IsLocal(below) {
			// With the slash, chown follows a directory that is a link.
			return cause, "run `" + shell.Command("chown -R", self, dir+"/") + "` as root on its machine"
		}
	}
	return cause, "give " + self + " access to " + path
}
