package ops

import (
	"time"

	"jeton/fsm"
	"jeton/store/tokens"
)

// maxDueNames bounds each list of a DueTokens.
const maxDueNames = 1000

// DueTokens are the renewable tokens that fell due between a backup and its restore. Their holders
// probably have a value that the backup lacks.
type DueTokens struct {
	Recovering TokenNames // the backup's value is valid, so the holder can repeat its renewal
	Expired    TokenNames // a person must rotate them
}

// TokenNames lists tokens as NAMESPACE/SERVICE/NAME.
type TokenNames struct {
	Total int
	Names []string // may be fewer than Total
}

func (l *TokenNames) add(t *fsm.ServiceToken) {
	if l.Total++; len(l.Names) < maxDueNames {
		l.Names = append(l.Names, t.Account+"/"+t.Name)
	}
}

// reportOf returns the report of the state's last restore. The due tokens are not stored, so a later
// report lacks those that have been renewed or rotated since. A later report also has no state from
// before the restore, and lacks the enrolled tokens that only that state shows.
func reportOf(before, state *fsm.State, now time.Time) RestoreReport {
	report := RestoreReport{Restored: *state.Restored(), EnrolledTokens: lockedOut(before, state)}
	if !report.Foreign && !report.BringBack {
		return report // every token has kept its value
	}
	for t := range tokens.DueTokens(state, report.At) {
		switch {
		case undoesEnrollment(before, state, &t): // its machine never had the restored value
		case t.Expires <= report.Source.Made: // nobody can have renewed it after the backup
		case t.Expires <= now.UnixMilli():
			report.DueTokens.Expired.add(&t)
		default:
			report.DueTokens.Recovering.add(&t)
		}
	}
	return report
}
