package node

import (
	"cmp"
	"fmt"
	"path/filepath"

	"jeton/internal/codes"
	"jeton/internal/system/localfile"
	"jeton/node/settings"
)

// checkPermissions returns the first missing permission that would stop the next start. It leaves out the files
// without which a member still starts, such as the join secret, and other users' files, such as lost+found.
func (n *Node) checkPermissions() error {
	s := n.opts.Settings
	read := []string{filepath.Join(n.opts.ConfigDir, settings.FileName)}
	write := []string{n.id.path(raftLog), n.id.path(raftJournal), n.id.path(raftDir + "/snapshots")}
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
	cause, remedy := localfile.WrongOwner(err, n.id.dir, n.opts.ConfigDir)
	p := codes.ProblemRestartBlocked.At(n.Name(), fmt.Sprintf("%s works, but cannot start again: %v%s", n.Name(), err, cause),
		"do not stop the node; "+cmp.Or(remedy, "correct the permissions of that path"))
	if n.findings.restartBlocked.Swap(&p) == nil {
		n.log.Error(p.String())
	}
}
