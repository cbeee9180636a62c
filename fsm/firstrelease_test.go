package fsm

import (
	"fmt"
	"testing"
)

// replay applies commands in the JSON that a release wrote, and checks each outcome.
func replay(t *testing.T, steps ...replayed) *State {
	t.Helper()
	m := New()
	for i, s := range steps {
		id := fmt.Sprint("p", i)
		entry := fmt.Appendf([]byte{EntryVersion}, `{"id":%q,"seen":0,"type":%q,"command":%s}`, id, s.kind, s.command)
		if err := m.Apply(uint64(i+1), entry); err != nil {
			t.Fatal(err)
		}
		outcome, _ := m.Outcome(id)
		want(t, s.kind+" "+s.command, outcome.Code, s.outcome)
	}
	return m.Current()
}

type replayed struct {
	kind, command string
	outcome       Code
}

func TestTheFirstReleaseChangesATokenOnlyWhileItsAccountHasTheCheckedRoles(t *testing.T) {
	create := func(name, roles string, outcome Code) replayed {
		return replayed{"create_service_token", `{"token":{"account":"a/b","name":"` + name + `","id":"1","hash":"first"},"user_managed":true` + roles + `}`, outcome}
	}
	rotate := func(hash, roles string, outcome Code) replayed {
		return replayed{"rotate_service_token", `{"account":"a/b","name":"kept","id":"1","hash":"` + hash + `","user_managed":true` + roles + `}`, outcome}
	}
	const viewer, none = `,"roles":["viewer"]`, ""
	state := replay(t,
		replayed{"put_service_account", `{"account":{"name":"a/b","roles":[]}}`, OK},
		create("kept", none, OK),
		create("refused", viewer, NotFound),
		rotate("second", none, OK),
		replayed{"put_service_account", `{"account":{"name":"a/b","roles":["viewer"]}}`, Replaced},
		create("refused", none, NotFound),
		create("later", viewer, OK),
		rotate("third", viewer, OK),
		rotate("refused", none, NotFound),
		rotate("refused", `,"roles":["editor"]`, NotFound),
		replayed{"delete_service_account", `{"name":"a/b","force":true}`, OK},
		rotate("refused", viewer, NotFound),
	)
	wantNames(t, state, "a/b", "kept", "later")
	kept, _ := state.ServiceToken("a/b", "kept")
	want(t, "hash", kept.Hash.Reveal(), "third")
}

func TestTheSecondReleaseCreatesATokenWhateverRolesItsAccountHas(t *testing.T) {
	replay(t,
		replayed{"put_service_account", `{"account":{"name":"a/b","roles":["viewer"]}}`, OK},
		replayed{"create_service_token", `{"token":{"account":"a/b","name":"t","metadata":{"a":1}},"user_managed":true}`, OK},
		replayed{"create_service_token", `{"token":{"account":"a/b","name":"u","creator":{"principal":"\u003c"}},"user_managed":true}`, OK},
	)
}

func TestAnAccountOfTheFirstReleaseHasNoAuthor(t *testing.T) {
	state := replay(t,
		replayed{"put_service_account", `{"account":{"name":"a/b","roles":["x"]}}`, OK},
		replayed{"put_service_account", `{"account":{"name":"a/b","roles":["x"]}}`, Unchanged},
		replayed{"put_service_account", `{"account":{"name":"a/b","roles":["y"]}}`, Replaced},
	)
	if a, _ := state.ServiceAccount("a/b"); a.UpdatedBy != nil || a.Roles[0] != "y" {
		t.Errorf("account %+v, want the role y and no author", a)
	}
}

func TestOnlyTheFirstReleaseAdmitsByAJoinTokenFromBeforeACARotation(t *testing.T) {
	for key, outcome := range map[string]Code{"": OK, `,"key":"k"`: NotFound} {
		replay(t,
			replayed{"found_cluster", `{"member":{"id":"0","name":"node0"` + key + `}}`, OK},
			replayed{"create_join_token", `{"token":{"id":"j","expires":2},"now":1}`, OK},
			replayed{"begin_ca_rotation", `{"ca":{"certificate":"next"},"fingerprint":"f"}`, OK},
			replayed{"admit_member", `{"token_id":"j","now":1,"member":{"id":"1","name":"node1"` + key + `}}`, outcome},
		)
	}
}
