package ops

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
	"jeton/ops/backup"
)

// RestoreRequest is a request to restore a backup.
type RestoreRequest struct {
	// ID identifies the restore in every attempt; "" generates one.
	ID        string
	BringBack bool // also restore what was revoked after the backup
	DryRun    bool // only report what would change
	Confirmed bool // the restore may delete and overwrite; see UnconfirmedError
	// Passphrase decrypts the key of the backup's CA, to which the cluster then rotates;
	// "" keeps the present CA. A CA that may have been replaced on purpose returns only
	// with BringBack.
	Passphrase token.Secret
	Body       io.Reader
	Size       int64 // of Body, in bytes; 0 if it is unknown
}

// RestoreReport is the report of a restore.
type RestoreReport struct {
	fsm.Restored
	DryRun    bool       // nothing was changed: this is what the restore would do
	CA        RestoredCA // "" if it is no longer known
	DueTokens DueTokens  // empty unless the restore brings records back

	EnrolledTokens EnrolledTokens
}

// RestoredCA is what a restore did with the cluster's CA.
type RestoredCA string

// The values of RestoredCA.
const (
	CASame            RestoredCA = "same"             // the backup has the same CA
	CAKept            RestoredCA = "kept"             // the backup has another CA, which was not requested
	CAStaysReplaced   RestoredCA = "stays_replaced"   // the backup's CA was requested, but may have been replaced on purpose; it needs BringBack
	CARotationStarted RestoredCA = "rotation_started" // a rotation to the backup's CA has started
	CARotationFailed  RestoredCA = "rotation_failed"  // it could not be started; the log has the reason
	CAWouldRotate     RestoredCA = "would_rotate"     // a dry run
)

// RestoreError is a restore whose outcome is unknown. LastRestore finds the outcome by
// ID.
type RestoreError struct {
	ID  string
	Err error
}

func (e *RestoreError) Error() string { return e.Err.Error() }

// Unwrap returns what went wrong.
func (e *RestoreError) Unwrap() error { return e.Err }

// RestoreBackup restores a backup: the records are staged through the log and checked,
// and one entry, which waits like every revocation, then puts them into effect. Before
// that entry nothing changes. A restore with the id of the last one is not repeated.
func (s *Service) RestoreBackup(ctx context.Context, who auth.Identity, r RestoreRequest) (RestoreReport, error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionRestoreBackup)
	if err != nil {
		return RestoreReport{}, err
	}
	if err := s.core.CheckTLS("restore backup"); err != nil {
		return RestoreReport{}, err
	}
	if r.ID == "" {
		r.ID = rand.Text()
	}
	if len(r.ID) > maxRestoreID || !token.ValidName(r.ID) {
		return RestoreReport{}, &auth.ArgumentError{Reason: "the restore's [id] must be a name of at most 64 ASCII letters, digits, dashes and underscores"}
	}
	if err := CheckBackupSize(r.Size); err != nil {
		return RestoreReport{}, err
	}
	if !s.restoring.TryLock() {
		return RestoreReport{}, &NodeError{NodeConflict, "a restore is in progress at this node; wait until it has finished and check its outcome"}
	}
	defer s.restoring.Unlock()
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return RestoreReport{}, err
	}
	if done := state.Restored(); done != nil && done.ID == r.ID && !r.DryRun {
		return s.restoredBefore(ctx, perm, r, done)
	}
	s.logger.Info("restoring a backup", "id", r.ID, "by", who.Username, "bring_back", r.BringBack, "dry_run", r.DryRun)
	report, err := s.restore(ctx, perm, r)
	if err != nil {
		s.logger.Warn("a restore ended with an error", "id", r.ID, "error", err)
	}
	return report, err
}

const maxRestoreID = 64

// retryWindow is for how long the retry of a restore still takes the backup's settings.
const retryWindow = time.Hour

// restoredBefore returns the report of a finished restore, once every member has applied it.
// It also retries what follows the log entry: the settings and, if the request has a passphrase,
// the rotation to the backup's CA.
func (s *Service) restoredBefore(ctx context.Context, perm auth.Permission, r RestoreRequest, done *fsm.Restored) (RestoreReport, error) {
	in, err := backup.NewReader(r.Body)
	if err != nil {
		return RestoreReport{}, backupError(err)
	}
	if m := in.Meta(); m.ClusterUUID != done.Source.ClusterUUID || m.Index != done.Source.Index || r.BringBack && !done.BringBack {
		return RestoreReport{}, &NodeError{NodeConflict, "the last restore had the id [" + r.ID + "] too, but a different backup or no [bring_back]; nothing was changed: use a new id"}
	}
	ca, err := s.openCA(in.CA(), r.Passphrase)
	if err != nil {
		return RestoreReport{}, backupError(err)
	}
	for err == nil { // the settings count only once the checksum is verified
		_, err = in.Next()
	}
	if !errors.Is(err, io.EOF) {
		return RestoreReport{}, backupError(err)
	}
	// The first attempt may have ended before its revocations reached every member. This
	// command changes nothing, but waits for them.
	again := staging{service: s, perm: perm, commit: &fsm.CommitRestore{ID: done.ID, By: done.By, Source: done.Source, BringBack: done.BringBack}}
	report, err := again.switchOver(ctx)
	if errors.Is(err, errOtherRestore) { // it followed this one, and did not prevent it
		return RestoreReport{}, &RestoreError{ID: r.ID, Err: peer.ErrOutcomeUnknown}
	}
	// Much later, a setting that is unset was reset on purpose.
	if err == nil && r.BringBack == done.BringBack && s.now().Sub(time.UnixMilli(done.At)) < retryWindow {
		s.takeSettings(ctx, perm, in.ClusterSettings(), &report)
	}
	if err == nil && ca != nil {
		report.CA = s.followCA(ctx, perm, in.CA(), ca, report)
	}
	return report, err
}

func (s *Service) restore(ctx context.Context, perm auth.Permission, r RestoreRequest) (report RestoreReport, err error) {
	body := &upload{from: r.Body, size: r.Size, disk: s.disk}
	defer body.close()
	in, err := backup.NewReader(body)
	if err != nil {
		return report, backupError(err)
	}
	ca, err := s.openCA(in.CA(), r.Passphrase)
	if err != nil {
		return report, backupError(err)
	}
	st := staging{service: s, perm: perm, upload: body, commit: &fsm.CommitRestore{
		ID: r.ID, Stage: rand.Text(), By: perm.Caller().Creator(), Source: in.Meta().BackupSource, Records: in.Meta().Counts,
		BringBack: r.BringBack, Reserved: auth.ReservedUser,
	}}
	if st.returnsAll, err = s.beginReview(ctx, st.commit, r.Confirmed); err != nil {
		return report, err
	}
	// The first chunk would drop an unfinished restore too, but its memory must count as
	// free before that.
	if left, there := s.state.Current().Staging(); there {
		if _, _, err := perm.Propose(ctx, &fsm.DropRestore{Stage: left.ID}); err != nil {
			return report, withoutEffect(err)
		}
	}
	if err := st.stageAll(ctx, in); err != nil {
		st.drop(ctx)
		return report, backupError(err)
	}
	st.commit.Records = in.Meta().Counts // exact, now that all are read
	st.commit.Now = s.now().UnixMilli()
	if !st.returnsAll {
		st.commit.Review.Take, st.commit.Review.Keep = ReviewDifferences(ctx, s.state.Current(), st.commit.Stage)
	}
	completing := perm.Irrevocable() // the restored state may not have the caller
	return st.finish(ctx, r, func(report *RestoreReport) {
		s.takeSettings(ctx, completing, in.ClusterSettings(), report)
		report.CA = s.followCA(ctx, completing, in.CA(), ca, *report)
	})
}

// finish commits the staged backup, unless it is a dry run or the preview refuses it.
func (st *staging) finish(ctx context.Context, r RestoreRequest, complete func(*RestoreReport)) (RestoreReport, error) {
	// A preview costs as much as the restore, and an entry with a Review checks for a superuser by itself.
	mayAsk := !r.Confirmed && st.service.state.Current().IsUsed()
	if r.DryRun || mayAsk || st.commit.Review == nil {
		if plan, err := st.preview(r.Confirmed || r.DryRun, complete); err != nil || r.DryRun {
			st.drop(ctx)
			return plan, err
		}
	}
	report, err := st.switchOver(ctx)
	if err == nil {
		complete(&report)
	}
	return report, err
}

func (st *staging) switchOver(ctx context.Context) (RestoreReport, error) {
	before := st.service.state.Current()
	code, again, err := st.perm.Propose(ctx, st.commit)
	if err == nil && code != fsm.Exists {
		if err = st.refused(code, again); err != nil && !again {
			st.drop(ctx)
		}
	}
	if errors.Is(err, peer.ErrOutcomeUnknown) {
		return RestoreReport{}, &RestoreError{ID: st.commit.ID, Err: err}
	}
	if err != nil {
		return RestoreReport{}, err
	}
	state := st.service.state.Current()
	restored := state.Restored()
	if restored == nil || restored.ID != st.commit.ID {
		return RestoreReport{}, &RestoreError{ID: st.commit.ID, Err: peer.ErrOutcomeUnknown} // another restore has already followed
	}
	st.service.logger.Info("a backup was restored", "id", restored.ID, "index", restored.Source.Index, "foreign", restored.Foreign)
	return reportOf(before, state, st.service.now()), nil
}

// refused returns why the restore did not take effect; nil if it did.
func (st *staging) refused(code fsm.Code, again bool) error {
	switch {
	case code == fsm.OK:
		return nil
	case again:
		return peer.ErrOutcomeUnknown // an earlier attempt may have been the one
	case code == fsm.NotFound:
		return errOtherRestore
	case code == fsm.NoSuperuser:
		return errNoSuperuser
	case code == fsm.Unconfirmed:
		return errChangedMeanwhile
	case code == fsm.Full:
		return &auth.ArgumentError{Reason: "the state descends from the largest possible number of clusters, and this backup is from another one; nothing was changed"}
	default:
		return &auth.ArgumentError{Reason: "the records of the backup do not match its header, or one is there twice; nothing was changed"}
	}
}

// LastRestore returns the report of the last restore. If id is not "", it must be the id
// of that restore, because earlier ones are not kept.
func (s *Service) LastRestore(ctx context.Context, who auth.Identity, id string) (RestoreReport, error) {
	if err := s.core.Authorize(ctx, who, account.ActionRestoreBackup); err != nil {
		return RestoreReport{}, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return RestoreReport{}, err
	}
	last := state.Restored()
	switch {
	case last == nil:
		return RestoreReport{}, &NodeError{NodeUnknown, "no backup has been restored into this cluster"}
	case id != "" && last.ID != id:
		return RestoreReport{}, &NodeError{NodeUnknown, "the last restore was not [" + id + "] but [" + last.ID + "]: it did not happen, or another restore followed it"}
	}
	return reportOf(state, state, s.now()), nil
}

// openCA returns the backup's CA with its key, or nil without a passphrase. A node that is short of memory also returns
// nil if the cluster has that CA already.
func (s *Service) openCA(ca backup.CA, passphrase token.Secret) (*fsm.CA, error) {
	switch {
	case passphrase.Reveal() == "":
		return nil, nil
	case ca.Key == nil:
		return nil, &auth.ArgumentError{Reason: "the backup does not have the CA's key, so it needs no passphrase; nothing was changed: retry without the passphrase"}
	}
	state := s.state.Current()
	if reading := s.memory.Read(state.Size()); !reading.CanDeriveKey() {
		if present := state.CA(); present != nil && present.Certificate == ca.Certificate {
			return nil, nil
		}
		return nil, reading.Refusal("keep the present CA by restoring the output of `jeton backup decrypt` without a passphrase")
	}
	if extra := ca.Key.ExtraMemory(); extra > 0 && s.room(extra) < extra {
		return nil, &TooLargeError{"this node has too little memory to decrypt the CA's key in this backup; nothing was changed: give it more memory, or retry without the passphrase"}
	}
	key, err := ca.Key.Open(passphrase.Reveal(), ca.Certificate)
	if err != nil {
		return nil, err
	}
	return &fsm.CA{Certificate: ca.Certificate, Key: fsm.Sensitive(key)}, nil
}

// followCA starts a rotation to the backup's CA if its key was decrypted. If this cluster
// and the backup's have a common ancestor, that CA may have been replaced on purpose, so
// it returns only with BringBack, like everything that was revoked. The restore has
// already taken effect, so an error is only reported; the same request can be repeated.
func (s *Service) followCA(ctx context.Context, perm auth.Permission, of backup.CA, opened *fsm.CA, done RestoreReport) RestoredCA {
	present := s.state.Current().CA()
	switch {
	case present != nil && present.Certificate == of.Certificate:
		return CASame
	case opened == nil:
		return CAKept
	case !done.Foreign && !done.BringBack:
		return CAStaysReplaced
	case done.DryRun:
		return CAWouldRotate
	}
	if err := s.beginCARotation(ctx, perm, *opened, false); err != nil {
		s.logger.Error("cannot start the rotation to the CA of a backup", "error", err)
		return CARotationFailed
	}
	return CARotationStarted
}
