package ops

import (
	"context"
	"errors"
	"fmt"

	"jeton/auth"
	"jeton/fsm"
)

// UnconfirmedError refuses a restore that would delete or overwrite something, and was not confirmed.
type UnconfirmedError struct {
	Plan RestoreReport // as a dry run reports it
}

func (e *UnconfirmedError) Error() string {
	return "the restore would delete or overwrite what this cluster has, and nothing was changed: check its plan, " +
		"and confirm it with the header [X-Jeton-Confirm: true], or with `jeton backup restore --yes` of this release"
}

var (
	errNoSuperuser = &NodeError{NodeConflict, "after this restore, no enabled user would be a superuser, and nothing was changed: " +
		"first enable the user [" + auth.ReservedUser + "], with `jeton user enable " + auth.ReservedUser + "`"}
	errRelatedBackup = &NodeError{NodeConflict, "the backup is of a different cluster that has a common history with this one, so it is unknown " +
		"which of the two has the later secrets, and nothing was changed: to replace this cluster's records with the backup's, restore it with --bring-back"}
	errChangedMeanwhile = &NodeError{NodeConflict, "a record was changed a moment ago, which the restore would delete or overwrite, and nothing was changed: " +
		"retry to see the plan"}
)

// unnumbered is the version in the backups of all releases up to 0.6.0. Some of them knew no services or role mappings.
const unnumbered = "dev"

// beginReview refuses a backup from its description alone, before any of it is staged. It reports whether the
// restore returns everything that the backup has.
func (s *Service) beginReview(ctx context.Context, commit *fsm.CommitRestore, confirmed bool) (returnsAll bool, err error) {
	state := s.state.Current()
	returnsAll = commit.BringBack || !state.SharesAncestor(commit.Source)
	switch {
	case !returnsAll && commit.Source.ClusterUUID != state.Cluster().UUID:
		return false, errRelatedBackup
	case returnsAll && state.Level() < fsm.ReviewLevel:
		return true, nil
	}
	commit.Review = &fsm.RestoreReview{Confirmed: confirmed, OldBackup: commit.Source.Version == unnumbered}
	err = s.core.CheckLevel(ctx, commit)
	if errors.Is(err, auth.ErrUpgradeFirst) {
		err = &NodeError{NodeConflict, fmt.Sprintf("below feature level %d, a backup of this cluster can be restored only with --bring-back, "+
			"which undoes later revocations; without it, %v", fsm.ReviewLevel, err)}
	}
	return returnsAll, err
}

// preview returns what the restore would do, or why it must not happen. This node's state has the whole stage,
// because propose waits for that. complete adds what the log entry does not do.
func (st *staging) preview(confirmed bool, complete func(*RestoreReport)) (RestoreReport, error) {
	before := st.service.state.Current()
	after, code := st.commit.PreviewState(before)
	if err := st.refused(code, false); err != nil {
		return RestoreReport{}, err
	}
	plan := reportOf(before, after, st.service.now())
	plan.DryRun = true
	complete(&plan)
	code = (&fsm.RestoreReview{Confirmed: confirmed}).Refusal(before, after, st.commit.Reserved)
	replacesCA := plan.CA == CAWouldRotate && before.IsUsed()
	if code == fsm.Unconfirmed || (code == fsm.OK && replacesCA && !confirmed) {
		return RestoreReport{}, &UnconfirmedError{plan}
	}
	return plan, st.refused(code, false)
}
