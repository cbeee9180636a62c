package auth_test

import (
	"context"
	"errors"
	"reflect"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/store/tokens"
)

// All clients behind one gateway have the same address. Invented tokens must not block
// valid ones that need a round, nor make the node look unhealthy.
func TestAFloodOfInventedTokensDoesNotBlockRounds(t *testing.T) {
	w := storetest.NewWorld(t)
	here, other := w.AddNode(), w.AddNode()
	here.Bootstrap()
	elsewhere := storetest.Presented(other.CreateToken("created-elsewhere"))
	const flood = 5000
	asked, release := make(chan struct{}, 2*(flood+2)), make(chan struct{})
	here.Log.BeforeCatchUp = func(context.Context) { asked <- struct{}{}; <-release }
	gateway := storetest.WithSource(t.Context(), "192.0.2.1")
	var waiting sync.WaitGroup
	call := func(f func()) {
		waiting.Go(func() {
			f()
			asked <- struct{}{} // one that is refused without a round must not be waited for
		})
	}
	for range flood {
		call(func() {
			var refused *auth.AuthenticationError
			if _, err := here.Authenticate(gateway, storetest.Bearer(storetest.Fleet, "made-up", "a secret of nobody"), ""); !errors.As(err, &refused) {
				t.Errorf("a made-up token: %v", err)
			}
		})
	}
	for range flood {
		<-asked
	}
	call(func() {
		if _, err := here.Authenticate(gateway, elsewhere, ""); err != nil {
			t.Errorf("a valid token that was created on another node: %v", err)
		}
	})
	call(func() {
		if err := here.Ready(gateway); err != nil {
			t.Errorf("the node's readiness: %v", err)
		}
	})
	<-asked
	<-asked
	close(release)
	waiting.Wait()
}

// onlyAdd are the commands that revoke nothing.
var onlyAdd = []fsm.Command{
	&fsm.BootstrapCluster{}, &fsm.CreateJoinToken{}, &fsm.AdmitMember{}, &fsm.UpdateMember{}, &fsm.CreateServiceToken{},
	&fsm.CreateOAuthToken{}, &fsm.RefreshOAuthToken{}, &fsm.NoteTokenUses{}, &fsm.PurgeExpired{}, &fsm.SettleSettings{},
	&fsm.SetMemberVoting{}, &fsm.PutAutopilotSettings{},
	&fsm.BeginCARotation{}, &fsm.ReleaseCARotation{}, &fsm.SwitchCA{}, &fsm.CreateRootSecret{},
	&fsm.StageRestore{}, &fsm.DropRestore{}, &fsm.AdmitSeededMember{},
}

func TestEveryRevocationWaitsForTheBarrier(t *testing.T) {
	taking := []fsm.Command{
		&fsm.DeleteServiceToken{}, &fsm.RotateServiceToken{}, &fsm.PutUser{}, &fsm.DeleteUser{}, &fsm.SetPassword{}, &fsm.SetUserEnabled{},
		&fsm.PutRole{}, &fsm.DeleteRole{}, &fsm.PutApplicationPrivilege{}, &fsm.DeleteApplicationPrivilege{},
		&fsm.PutServiceAccount{}, &fsm.DeleteServiceAccount{}, &fsm.InvalidateOAuthToken{}, &fsm.InvalidateOAuthTokens{},
		&fsm.RemoveMember{}, &fsm.PutSettings{}, &fsm.PutAutopilotSettings{Settings: &fsm.PutSettings{}},
		&fsm.FinishCARotation{}, &fsm.RotateRootSecret{}, &fsm.RotateServiceRoot{},
		&fsm.CommitRestore{},
	}
	for want, commands := range map[bool][]fsm.Command{true: taking, false: onlyAdd} {
		for _, c := range commands {
			if fsm.Revokes(c) != want {
				t.Errorf("%v revokes: %v, want %v", reflect.TypeOf(c), !want, want)
			}
		}
	}
}

func TestANodeIsReadyWhenItHasCaughtUp(t *testing.T) {
	n := storetest.OneNode(t)
	synctest.Test(t, func(t *testing.T) {
		if err := n.Ready(t.Context()); err != nil {
			t.Error(err)
		}
		n.Log.ExpectTrips(0, 1)
		for range 100 { // probes share what one has found
			if err := n.Ready(t.Context()); err != nil {
				t.Error(err)
			}
		}
		n.Log.ExpectTrips(0, 0)
		time.Sleep(time.Second) // of the bubble's clock
		n.Log.Failure = auth.ErrNotMember
		if err := n.Ready(t.Context()); !errors.Is(err, auth.ErrNotMember) {
			t.Errorf("%v", err)
		}
	})
}

// expectRead authenticates and checks the reported source of the decision.
func expectRead(n *storetest.Node, authorization, want string) {
	n.World.T.Helper()
	ctx, report := auth.WithReport(n.World.T.Context())
	_, _ = n.Authenticate(ctx, authorization, "")
	if report.Read() != want {
		n.World.T.Errorf("read by %q, want %q", report.Read(), want)
	}
}

func TestAReportNamesTheSourceOfTheDecision(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "on-file", "the secret of the file"))
	n.Bootstrap()
	n.User("bob")
	n.FileUser("carol", "the password of carol's")
	indexed := n.CreateToken("indexed")
	expectRead(n, storetest.Presented(indexed), "lease")
	expectRead(n, storetest.Basic("bob", "secret of bob"), "lease")
	expectRead(n, storetest.Basic("bob", "wrong"), "round")
	expectRead(n, storetest.Bearer(storetest.Fleet, "on-file", "the secret of the file"), "file")
	expectRead(n, storetest.Basic("carol", "the password of carol's"), "file")
	expectRead(n, storetest.Basic("carol", "wrong"), "round")
	expectRead(n, "Bearer nonsense", "")
	n.Log.WithoutLease = true
	expectRead(n, storetest.Presented(indexed), "round")
	n.Log.Failure = auth.ErrNoLeader
	expectRead(n, storetest.Presented(indexed), "")
	expectRead(n, storetest.Basic("carol", "the password of carol's"), "file")
}

func TestAReportHasTheConfirmationsOfARevocation(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	grace := time.Duration(0)
	here.CreateToken("token1")
	here.User("bob")
	here.StoreRole("watcher", `{"cluster":["monitor"]}`)
	for name, take := range map[string]func(context.Context) error{
		"a rotation": func(ctx context.Context) error {
			return storetest.Second(there.RotateServiceToken(ctx, storetest.Elastic, "elastic", "fleet-server", "token1", &grace))
		},
		"a delete of what is absent": func(ctx context.Context) error {
			return storetest.Second(there.DeleteServiceToken(ctx, storetest.Elastic, "elastic", "fleet-server", "absent"))
		},
		"a disabled user": func(ctx context.Context) error { return there.SetUserEnabled(ctx, storetest.Elastic, "bob", false) },
		"a deleted role": func(ctx context.Context) error {
			return storetest.Second(there.DeleteRole(ctx, storetest.Elastic, "watcher"))
		},
	} {
		ctx, report := auth.WithReport(t.Context())
		err := take(ctx)
		if c, ok := report.Confirmation(); err != nil || !ok || c != (peer.Confirmation{Confirmed: 3, Members: 3}) {
			t.Errorf("%s: confirmed by %v (%v), %v", name, c, ok, err)
		}
	}
	ctx, report := auth.WithReport(t.Context())
	if _, err := there.CreateServiceToken(ctx, storetest.Elastic, "elastic", "fleet-server", "token2", tokens.TokenOptions{}); err != nil {
		t.Fatal(err)
	}
	if c, ok := report.Confirmation(); ok {
		t.Errorf("a create has waited for %v", c)
	}
}
