package purge_test

import (
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/storetest"
)

func TestAUsedJWTIsRememberedWellBeyondItsExpiration(t *testing.T) {
	const usedJWTMargin = 10 * time.Minute
	n := storetest.OneNode(t)
	until := n.World.Now.Add(time.Minute)
	n.Propose(&fsm.CreateOAuthToken{Token: fsm.OAuthToken{ID: "1"}, SingleUse: &fsm.UsedJWT{Digest: "jwt", Until: until.UnixMilli()}})
	for _, c := range []struct {
		after      time.Duration
		remembered bool
	}{{usedJWTMargin, true}, {usedJWTMargin + time.Millisecond, false}} {
		n.World.Now = until.Add(c.after)
		n.PurgeStep()
		if _, there := n.State.Current().UsedJWT("jwt"); there != c.remembered {
			t.Errorf("remembered %s after its expiration: %v", c.after, there)
		}
	}
}
