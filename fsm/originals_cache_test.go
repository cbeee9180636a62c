package fsm

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestTheCacheOfOriginalsAgreesWithRecordingThemInAnySequenceOfStates(t *testing.T) {
	accounts := []string{"shop/api", "shop/web", "bank/api"}
	for _, level := range []int{BudgetLevel - 1, Level} {
		random, states := rand.New(rand.NewPCG(1, uint64(level))), []*State{{level: level}}
		for i := range 2 * cacheAbove { // bank/api stays too small to be cached
			states[0].addServiceToken(&ServiceToken{Account: accounts[i%2], Name: fmt.Sprint("old-", i), Hash: "native"})
		}
		var cache OriginalsCache
		for step := range 2000 {
			// Concurrent requests can have older states.
			s := states[max(0, len(states)-1-random.IntN(3))]
			s = withRandomChange(s, random, accounts[random.IntN(len(accounts))])
			states = append(states, s)

			asked := accounts[random.IntN(len(accounts)):]
			pending, charged := cache.Pending(s, asked)
			recorded, expected := s, []string(nil)
			for _, account := range asked {
				if originals := slices.Collect(s.Originals(account)); len(originals) > 0 {
					recorded, _ = recorded.Try(&ImportServiceTokens{Originals: originals})
					expected = append(expected, account)
				}
			}
			if !slices.Equal(pending, expected) || (level >= BudgetLevel && charged.Stored("shop/") != recorded.Stored("shop/")) {
				t.Fatalf("level %d, step %d: %v with %d bytes, not %v with %d", level, step, pending, charged.Stored("shop/"), expected, recorded.Stored("shop/"))
			}
		}
	}
}

func withRandomChange(before *State, random *rand.Rand, account string) *State {
	s := new(*before)
	token := &ServiceToken{Account: account, Name: fmt.Sprint(random.IntN(5)), Hash: Sensitive(fmt.Sprint(random.Int()))}
	if old, there := get(s.tokens, tokenKey(account, token.Name)); there {
		s.removeServiceToken(new(old.unpack()))
	}
	switch random.IntN(5) {
	case 0:
		s.addServiceToken(token)
	case 1:
		token.Hash = ImportedHash(KeySum{byte(random.Int()), byte(random.Int())}, "id")
		s.addServiceToken(token)
	case 2:
		s, _ = before.Try(&ImportServiceTokens{Originals: slices.Collect(before.Originals(account))})
	case 3:
		return before
	}
	return s
}

func TestTheNextBatchOfAnImportReadsNoNativeTokenAgain(t *testing.T) {
	s := &State{level: Level}
	for i := range 5000 {
		s.addServiceToken(&ServiceToken{Account: "shop/api", Name: fmt.Sprint("native-", i), Hash: "native"})
	}
	var cache OriginalsCache
	cache.Pending(s, []string{"shop/api"})
	next, code := s.Try(&ImportServiceTokens{Receipts: true, Originals: []ServiceToken{}, Tokens: []ServiceToken{
		{Account: "shop/api", Name: "key", Hash: ImportedHash(KeySum{1}, "id")},
	}})
	want(t, "the import", code, OK)
	cache.moveTo(next)
	want(t, "the account is still known", cache.bytes["shop/api"] > 0, true)
}
