package ops

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"time"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/token"
	"jeton/ops/backup"
)

// SaveBackup returns a backup of a state that has every change which any node had
// acknowledged before the call. Writing it does not block other requests. With a
// passphrase it includes the CA's key, encrypted.
func (s *Service) SaveBackup(ctx context.Context, who auth.Identity, passphrase token.Secret) (io.WriterTo, error) {
	if err := s.core.Authorize(ctx, who, account.ActionSaveBackup); err != nil {
		return nil, err
	}
	if err := s.core.CheckTLS("save backup"); err != nil {
		return nil, err
	}
	s.logger.Info("saving a backup", "by", who.Username)
	b, err := s.saveBackup(ctx, who, passphrase)
	if err != nil {
		s.logger.Warn("cannot save a backup", "by", who.Username, "error", err)
		return nil, err
	}
	return loggedBackup{b, s.logger.With("by", who.Username)}, nil
}

// loggedBackup logs what a response that has already begun cannot tell its client.
type loggedBackup struct {
	backup io.WriterTo
	logger *slog.Logger
}

// WriteTo implements io.WriterTo.
func (b loggedBackup) WriteTo(w io.Writer) (int64, error) {
	n, err := b.backup.WriteTo(w)
	if err != nil {
		b.logger.Error("cannot save a backup", "bytes", n, "error", err)
	} else if err := backup.CheckSize(n); err != nil {
		b.logger.Error("a backup was saved, but cannot be restored; delete records that are not needed", "bytes", n, "error", err)
	}
	return n, err
}

// SaveLocalBackup is SaveBackup for the program that runs this node in its own process.
func (s *Local) SaveLocalBackup(ctx context.Context, passphrase token.Secret) (backup.Backup, error) {
	return s.saveBackup(ctx, auth.Identity{}, passphrase)
}

func (s *Service) saveBackup(ctx context.Context, who auth.Identity, passphrase token.Secret) (backup.Backup, error) {
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return backup.Backup{}, err
	}
	if state.Cluster() == nil {
		return backup.Backup{}, peer.ErrNoLeader
	}
	b := backup.Backup{State: state, Made: s.now().UnixMilli(), Version: s.stats().Version}
	if passphrase.Reveal() != "" {
		if reading := s.memory.Read(state.Size()); !reading.CanDeriveKey() {
			return backup.Backup{}, reading.Refusal("save the backup without a passphrase, and encrypt it with `age -p`")
		}
		ca := state.CA()
		b.Key, err = backup.Seal(passphrase.Reveal(), ca.Certificate, ca.Key.Reveal())
		if err != nil {
			return backup.Backup{}, backupError(err)
		}
	}
	s.core.AuditChange(ctx, audit.Change{
		Name: "save_backup", Path: []string{"create", "backup"}, Outcome: audit.Success,
		// With the CA's key one can sign certificates for nodes.
		Fields: []audit.Field{{Name: "index", Value: b.State.Index()}, {Name: "ca_key", Value: b.Key != nil}},
	}, who)
	return b, nil
}

// CheckBackupSize returns a *TooLargeError if a backup of that many bytes cannot be restored.
func CheckBackupSize(size int64) error { return backupError(backup.CheckSize(size)) }

// backupError turns errors about the backup or the passphrase into errors of the request.
func backupError(err error) error {
	if errors.Is(err, backup.ErrTooLarge) {
		return &TooLargeError{backup.ErrTooLarge.Error() + "; nothing was changed"}
	}
	for _, fault := range []error{
		backup.ErrDamaged, backup.ErrNoBackup, backup.ErrEncrypted, backup.ErrVersion, backup.ErrPassphrase, backup.ErrShortPassphrase,
	} {
		if errors.Is(err, fault) {
			return codes.Of(err).Wrap(&auth.ArgumentError{Reason: err.Error()})
		}
	}
	return err
}

// abandonedAfter is how long a staged backup is kept after its last chunk.
const abandonedAfter = 15 * time.Minute

// DropAbandonedRestore drops the staged backup of an abandoned restore. The leader calls
// it.
func (s *Local) DropAbandonedRestore(ctx context.Context) error {
	staging, there := s.state.Current().Staging()
	if !there || s.now().Sub(time.UnixMilli(staging.Now)).Abs() < abandonedAfter {
		return nil
	}
	_, _, err := s.asNode.Propose(ctx, &fsm.DropRestore{Stage: staging.ID, Chunks: staging.Chunks})
	return err
}
