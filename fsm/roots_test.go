package fsm

import (
	"strconv"
	"testing"
)

func TestASaltOutlivesItsServiceButNotTheSecret(t *testing.T) {
	s := new(State)
	do := func(c Command, code Code, salt string) {
		t.Helper()
		want(t, NameOf(c), c.apply(s), code)
		want(t, "the salt after "+NameOf(c), s.RootSalt(orders), salt)
	}
	s.cluster = &Cluster{UUID: "first"}
	do(&RotateServiceRoot{orders, "a"}, NotFound, "")
	do(putService(orders, 1), OK, "")
	do(&RotateServiceRoot{orders, "a"}, OK, "a")
	do(&RotateServiceRoot{orders, "a"}, Unchanged, "a")
	do(&CreateRootSecret{"first"}, OK, "a")
	do(&DeleteRecord{Kind: ServiceKind, Name: orders}, OK, "a")
	do(&RecoverCluster{UUID: "second"}, OK, "a")
	do(&RotateRootSecret{"first"}, Unchanged, "a")
	do(&RotateRootSecret{"second"}, OK, "")
}

func TestSaltsAreBounded(t *testing.T) {
	s := new(State)
	rotate := func(service, salt string) Code {
		putService(service, 1).apply(s)
		return (&RotateServiceRoot{service, salt}).apply(s)
	}
	for i := range MaxRootSalts {
		want(t, "within the limit", rotate("shop/"+strconv.Itoa(i), "a"), OK)
	}
	want(t, "a further service", rotate(orders, "a"), Full)
	want(t, "a service that has a salt", rotate("shop/0", "b"), OK)
}
