package files

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
	"jeton/model/token"
)

// RecoveryFile is the file in a node's data directory with the temporary superusers of
// `jeton reset-password`, for nodes whose config directory is read-only. It has the format of
// the users file. It grants nothing new: whoever can write to that directory already controls
// the node's keys and its copy of the cluster's state.
const RecoveryFile = "recovery_users"

// OpenUsers follows the user files in configDir. The store also has the users of RecoveryFile in
// dataDir. It first deletes that file, so that a user of a killed command does not survive a
// restart, or return with a copy of the directory.
func OpenUsers(on machine.Machine, configDir, dataDir string, log *slog.Logger) *UserStore {
	s := openUserStore(on, configDir, log)
	path := filepath.Join(dataDir, RecoveryFile)
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot delete the temporary users of `jeton reset-password`; the file is ignored until the next start", "error", err)
		return s
	}
	s.follow(path, func(data []byte) (wrong []UserLineError) {
		s.recovery, wrong = parseUsersFile(data)
		return wrong
	})
	return s
}

// AddRecoveryUser adds a temporary superuser to RecoveryFile in the data directory.
func AddRecoveryUser(dataDir, name string, hash token.Hash) (warnings []string, err error) {
	line, err := userLine(name, hash)
	if err != nil {
		return nil, err
	}
	return editRecovery(dataDir, func(text []byte) []byte { return localfile.NewLines(text).Append(line).Bytes() })
}

// DeleteRecoveryUser removes a temporary superuser, and the file with the last one.
func DeleteRecoveryUser(dataDir, name string) (warnings []string, err error) {
	return editRecovery(dataDir, func(text []byte) []byte { return replaceUser(text, name, "") })
}

func editRecovery(dataDir string, change func(text []byte) []byte) (warnings []string, err error) {
	path := filepath.Join(dataDir, RecoveryFile)
	unlock, warnings, err := localfile.LockForEdit(path)
	if err != nil {
		return nil, err
	}
	defer unlock()
	before, err := localfile.ReadOrAbsent(path)
	if err != nil {
		return warnings, err
	}
	switch text := change(before); {
	case len(text) > 0:
		more, err := localfile.WriteShared(path, text)
		return append(warnings, more...), err
	case before != nil:
		return warnings, os.Remove(path)
	}
	return warnings, nil
}
