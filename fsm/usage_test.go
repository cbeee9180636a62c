package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestATreeSumsAndRemovesAnyPrefix(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var tallies *tree[tally]
		d := new(draft)
		for i := range rapid.IntRange(0, 3000).Draw(t, "records") {
			tallies = putIn(d, tallies, tally{fmt.Sprint(i * 7919 % 2000), int64(i)})
		}
		for _, prefix := range rapid.SliceOfN(rapid.StringMatching(`[0-9]{0,3}`), 1, 4).Draw(t, "prefixes") {
			var sum int64
			rest := slices.DeleteFunc(all(tallies), func(r tally) bool {
				inside := strings.HasPrefix(r.id, prefix)
				if inside {
					sum += r.bytes
				}
				return inside
			})
			want(t, "sum of "+prefix, sumOf(tallies, prefix), sum)
			if tallies = removeRange(tallies, prefix); !slices.Equal(all(tallies), rest) || tallies.Len() != len(rest) {
				t.Fatalf("%d records are left without %q, want %d", tallies.Len(), prefix, len(rest))
			}
		}
	})
}

// Old logs must replay with the outcomes that were acknowledged.
func TestTheChargesArePartOfTheFormat(t *testing.T) {
	golden := goldenCallsSnapshot()
	addBudgets(golden)
	s := golden.state
	s.addOAuthToken(&OAuthToken{ID: "login", Owner: Owner{Username: worker, Realm: "_service_account", Details: []byte("{}")}, Roles: []string{"read"}})
	var usages []int64
	for kind := range UsageOfLogins + 1 {
		usages = append(usages, s.Usage(kind, ""))
	}
	want(t, "bytes of each kind", fmt.Sprint(usages), "[906 1031 82 4096 2372 881 1782]")
}

func TestProposalsThatShareAnIndexCannotPassABound(t *testing.T) {
	s := newStory(t)
	s.mustDo(bootstrap())
	s.mustDo(s.everybody(), putWorker())
	token := func(i int) ServiceToken { return ServiceToken{Account: worker, Name: fmt.Sprint(i)} }
	guard := s.Current().Guard(nil, nil)
	guard.Bounds = []Bound{{Prefix: "apps/", Bytes: s.Current().Stored("apps/") + 3*int64(new(token(0)).charge().bytes)}}
	var entries [][]byte
	for i := range 10 {
		entries = append(entries, encode(t, Proposal{ID: fmt.Sprint(i), Seen: s.Index(), Command: &CreateServiceToken{Token: token(i)}, Guard: guard}))
	}
	if err := s.Apply(s.Index()+1, entries...); err != nil {
		t.Fatal(err)
	}
	want(t, "tokens", s.Current().Counts().ServiceTokens, 3)
	want(t, "the fourth", s.memory.outcomes["3"].Code, OverBudget)
	wantIndexed(t, s.Current())
}

func TestTheDefaultBudgetHoldsAHundredThousandImportedKeysAndAThousandServices(t *testing.T) {
	key := ServiceToken{Account: "checkout/payments", Name: "customer-100000", Hash: ImportedHash(KeySum{}, "id"), Creator: Creator{Principal: "checkout/pipeline"}}
	receipt := UsedJWT{Digest: receiptOf(KeySum{}), Until: forever, Account: key.Account}
	rule := `"storefront":{"accounts":["storefront/web"],"methods":["GET"],"paths":["/orders/*/invoice"]}`
	service := Record{Name: key.Account, Fields: Fields{JSON: []byte(`{"allow":{` + strings.Repeat(rule+",", 4) + rule + `},"mode":"enforce","public":["/healthz"]}`)}}
	if total := 100_000*(key.charge().bytes+receipt.charge().bytes) + 1000*service.charge().bytes; total > 64<<20 {
		t.Errorf("they are charged %d bytes", total)
	}
}

func TestDeletingAnAccountOrAServiceDoesNotCostWhatItHas(t *testing.T) {
	s := &State{serviceAccounts: put(nil, &ServiceAccount{Name: worker}), records: put(nil, &Record{Kind: ServiceKind, Name: worker})}
	for i := range 5000 {
		s.setTrusts(put(s.trusts, &Trust{Account: worker, Name: fmt.Sprint(i)}))
		s.addCalls(&CallRow{id: CallKey{Account: worker, Rule: fmt.Sprint(i)}.id(worker)})
	}
	s.recount()
	for _, c := range []Command{&DeleteServiceAccount{Name: worker, Force: true}, &DeleteRecord{Kind: ServiceKind, Name: worker}} {
		if allocations := testing.AllocsPerRun(1, func() { s.Try(c) }); allocations > 200 {
			t.Errorf("%T allocates %.0f times", c, allocations)
		}
		s, _ = s.Try(c)
	}
	want(t, "records and bytes", int64(s.trusts.Len()+s.calls.Len())+s.Stored(""), 0)
}
