package auth

import (
	"fmt"
	"testing"
	"time"

	"jeton/fsm"
)

func TestAFullTableOfExpiredTokensKeepsTheLatest(t *testing.T) {
	var e expiredUses
	for i := range maxExpired + 1 {
		e.Note(&fsm.ServiceToken{Account: "shop/web", Name: fmt.Sprint(i)}, "shop", time.Unix(int64(i), 0))
	}
	for i := range maxExpired + 1 {
		if _, has := e.byBudget["shop"][fsm.TokenKey{Account: "shop/web", Name: fmt.Sprint(i)}]; has != (i > 0) {
			t.Errorf("the table has token %d: %t", i, has)
		}
	}
}
