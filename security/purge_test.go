package security

import (
	"testing"
	"time"

	"jeton/fsm"
)

func TestAUsedJWTIsRememberedWellBeyondItsExpiration(t *testing.T) {
	const usedJWTMargin = 10 * time.Minute
	n := oneNode(t)
	until := n.world.Now.Add(time.Minute)
	n.propose(&fsm.CreateOAuthToken{Token: fsm.OAuthToken{ID: "1"}, SingleUse: &fsm.UsedJWT{Digest: "jwt", Until: until.UnixMilli()}})
	for _, c := range []struct {
		after      time.Duration
		remembered bool
	}{{usedJWTMargin, true}, {usedJWTMargin + time.Millisecond, false}} {
		n.world.Now = until.Add(c.after)
		n.purgeStep()
		if _, there := n.state.Current().UsedJWT("jwt"); there != c.remembered {
			t.Errorf("remembered %s after its expiration: %v", c.after, there)
		}
	}
}
