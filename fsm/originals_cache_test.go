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
		for i := range 4 * cacheAbove { // bank/api stays too small to be cached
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
	const natives = 5000
	s, accounts := &State{level: Level}, []string{"shop/api"}
	for i := range natives {
		s.addServiceToken(&ServiceToken{Account: "shop/api", Name: fmt.Sprint("native-", i), Hash: "native"})
	}
	s, _ = s.Try(&ImportServiceTokens{Originals: slices.Collect(s.Originals("shop/api"))})
	var cache OriginalsCache
	var batch byte
	// Reading a native token allocates its receipt's digest. AllocsPerRun does not count its first call.
	allocations := testing.AllocsPerRun(5, func() {
		pending, _ := cache.Pending(s, accounts)
		want(t, "accounts with originals", len(pending), 0)
		batch++
		s, _ = s.Try(&ImportServiceTokens{Receipts: true, Originals: []ServiceToken{}, Tokens: []ServiceToken{
			{Account: "shop/api", Name: fmt.Sprint("key-", batch), Hash: ImportedHash(KeySum{batch}, "id")},
		}})
	})
	want(t, "imported keys", s.ImportedKeys(), int(batch))
	if allocations > natives/5 {
		t.Errorf("a batch allocates %v times", allocations)
	}
}
