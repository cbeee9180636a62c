package fsm

import (
	"reflect"
	"testing"
)

const worker = "apps/worker"

func account(roles ...string) ServiceAccount { return ServiceAccount{Name: worker, Roles: roles} }

// employed has a user-managed service account with the token t1.
func employed(t *testing.T) *story {
	s := newStory(t)
	s.mustDo(&PutServiceAccount{Account: account("viewer")},
		&CreateServiceToken{Token: token(worker, "t1"), UserManaged: true})
	return s
}

func wantAccount(t *testing.T, s *story, want ServiceAccount) {
	t.Helper()
	if got, there := s.Current().ServiceAccount(want.Name); !there || !reflect.DeepEqual(*got, want) {
		t.Errorf("account %s: got %+v, want %+v", want.Name, got, want)
	}
}

func TestAServiceAccountExistsUntilItIsDeleted(t *testing.T) {
	s := newStory(t)
	want(t, "put", s.do(&PutServiceAccount{Account: account("viewer")}), OK)
	wantAccount(t, s, account("viewer"))
	want(t, "delete", s.do(&DeleteServiceAccount{Name: worker}), OK)
	wantFound(t, "account", func() (*ServiceAccount, bool) { return s.Current().ServiceAccount(worker) }, false)
	want(t, "delete again", s.do(&DeleteServiceAccount{Name: worker, Force: true}), NotFound)
}

func TestAReplacedServiceAccountKeepsItsCreator(t *testing.T) {
	s := newStory(t)
	jane, joe := Creator{Principal: "jane"}, Creator{Principal: "joe"}
	first, second := account("viewer"), account("editor")
	first.CreatedBy, first.CreatedAt = jane, 1
	second.CreatedBy, second.CreatedAt = joe, 2
	want(t, "new", s.do(&PutServiceAccount{Account: first}), OK)
	wantAccount(t, s, first)
	want(t, "replaced", s.do(&PutServiceAccount{Account: second}), Replaced)
	second.CreatedBy, second.CreatedAt, second.UpdatedBy, second.UpdatedAt = jane, 1, &joe, 2
	wantAccount(t, s, second)
}

func TestAServiceAccountWithTokensIsDeletedOnlyByForce(t *testing.T) {
	s := employed(t)
	want(t, "delete", s.do(&DeleteServiceAccount{Name: worker}), HasTokens)
	wantAccount(t, s, account("viewer"))
	want(t, "forced delete", s.do(&DeleteServiceAccount{Name: worker, Force: true}), OK)
	wantFound(t, "account", func() (*ServiceAccount, bool) { return s.Current().ServiceAccount(worker) }, false)
	wantNames(t, s.Current(), worker, "t1")
}

func TestANewServiceAccountDoesNotInheritTokensOfADeletedOne(t *testing.T) {
	s := employed(t)
	s.mustDo(&DeleteServiceAccount{Name: worker, Force: true})
	want(t, "put with leftovers", s.do(&PutServiceAccount{Account: account("admin")}), HasTokens)
	wantFound(t, "account", func() (*ServiceAccount, bool) { return s.Current().ServiceAccount(worker) }, false)
	s.mustDo(&DeleteServiceToken{Account: worker, Name: "t1"})
	want(t, "put without", s.do(&PutServiceAccount{Account: account("admin")}), OK)
}

func TestTokensOfAnAccountWithALongerNameDoNotCount(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: token(worker+"-2", "t1")})
	want(t, "put", s.do(&PutServiceAccount{Account: account()}), OK)
	want(t, "delete", s.do(&DeleteServiceAccount{Name: worker}), OK)
}

func TestNoTokenIsCreatedForADeletedAccount(t *testing.T) {
	s := newStory(t)
	s.mustDo(&PutServiceAccount{Account: account()}, &DeleteServiceAccount{Name: worker})
	want(t, "create", s.do(&CreateServiceToken{Token: token(worker, "t1"), UserManaged: true}), NotFound)
	wantNames(t, s.Current(), worker)
	want(t, "create for a built-in account", s.do(&CreateServiceToken{Token: token(fleet, "t1")}), OK)
}

func TestServiceAccountsAreListedByName(t *testing.T) {
	s := newStory(t)
	s.mustDo(&PutServiceAccount{Account: ServiceAccount{Name: "b/a"}}, &PutServiceAccount{Account: ServiceAccount{Name: "a/b"}})
	var list string
	for a := range s.Current().ServiceAccounts() {
		list += a.Name + " "
	}
	want(t, "names", list, "a/b b/a ")
}

func TestPuttingTheSameServiceAccountWithoutATimeChangesNothing(t *testing.T) {
	want(t, "put", employed(t).do(&PutServiceAccount{Account: account("viewer")}), Unchanged)
}
