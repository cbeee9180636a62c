package tokens

import (
	"testing"
	"time"

	"jeton/ops/finding"
)

func TestExpiredTokensDoNotHideAStolenToken(t *testing.T) {
	var found finding.Tokens
	var stolen TokenInfo
	stolen.SecondHolder.At, stolen.PreviousInUse = 1, true
	expired := stolen
	expired.Expired, expired.Expires = true, 1
	for range finding.SampleSize {
		found.Add(expired.Facts(), time.Now())
	}
	found.Add(stolen.Facts(), time.Now())
	if found.TwoHolders.Total != 1 || found.PreviousInUse.Total != 0 {
		t.Errorf("%d tokens have two holders, and %d an unfinished rotation; want 1 and 0", found.TwoHolders.Total, found.PreviousInUse.Total)
	}
}
