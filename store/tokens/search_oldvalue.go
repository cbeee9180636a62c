package tokens

import (
	"time"

	"jeton/fsm"
)

// OldValueInUse reports whether a caller will probably fail when the grace period of the token's
// last rotation ends. The old value must have been used since the rotation. It stops counting once
// the new value has been used later, and a whole hour has passed without a use of the old one.
func OldValueInUse(t *fsm.ServiceToken, now time.Time) bool {
	old := t.Previous
	if old == nil || old.Until <= now.UnixMilli() || old.LastUsed == 0 {
		return false
	}
	return old.LastUsed >= t.LastUsed || now.Sub(time.UnixMilli(old.LastUsed)) < 2*time.Hour
}
