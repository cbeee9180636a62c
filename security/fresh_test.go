package security

import (
	"context"
	"errors"
	"reflect"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
)

// All clients behind one gateway have the same address. Invented tokens must not block
// valid ones that need a round, nor make the node look unhealthy.
func TestAFloodOfInventedTokensDoesNotBlockRounds(t *testing.T) {
	w := newWorld(t)
	here, other := w.node(), w.node()
	here.bootstrap()
	elsewhere := presented(other.create("created-elsewhere"))
	const flood = 5000
	asked, release := make(chan struct{}, 2*(flood+2)), make(chan struct{})
	here.Log.BeforeCatchUp = func(context.Context) { asked <- struct{}{}; <-release }
	gateway := withSource(t.Context(), "192.0.2.1")
	var waiting sync.WaitGroup
	call := func(f func()) {
		waiting.Go(func() {
			f()
			asked <- struct{}{} // one that is refused without a round must not be waited for
		})
	}
	for range flood {
		call(func() {
			var refused *AuthenticationError
			if _, err := here.Authenticate(gateway, bearer(fleet, "made-up", "a secret of nobody"), ""); !errors.As(err, &refused) {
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
	n := oneNode(t)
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
		n.Log.Failure = ErrNotMember
		if err := n.Ready(t.Context()); !errors.Is(err, ErrNotMember) {
			t.Errorf("%v", err)
		}
	})
}

// expectRead authenticates and checks the reported source of the decision.
func (n *node) expectRead(authorization, want string) {
	n.world.T.Helper()
	ctx, report := WithReport(n.world.T.Context())
	_, _ = n.Authenticate(ctx, authorization, "")
	if report.Read() != want {
		n.world.T.Errorf("read by %q, want %q", report.Read(), want)
	}
}

func TestAReportNamesTheSourceOfTheDecision(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "on-file", "the secret of the file"))
	n.bootstrap()
	n.user("bob")
	n.fileUser("carol", "the password of carol's")
	indexed := n.create("indexed")
	n.expectRead(presented(indexed), "lease")
	n.expectRead(basic("bob", "secret of bob"), "lease")
	n.expectRead(basic("bob", "wrong"), "round")
	n.expectRead(bearer(fleet, "on-file", "the secret of the file"), "file")
	n.expectRead(basic("carol", "the password of carol's"), "file")
	n.expectRead(basic("carol", "wrong"), "round")
	n.expectRead("Bearer nonsense", "")
	n.Log.WithoutLease = true
	n.expectRead(presented(indexed), "round")
	n.Log.Failure = ErrNoLeader
	n.expectRead(presented(indexed), "")
	n.expectRead(basic("carol", "the password of carol's"), "file")
}

func TestAReportHasTheConfirmationsOfARevocation(t *testing.T) {
	here, there, _ := threeNodes(t)
	grace := time.Duration(0)
	here.create("token1")
	here.user("bob")
	here.putRole("watcher", `{"cluster":["monitor"]}`)
	for name, take := range map[string]func(context.Context) error{
		"a rotation": func(ctx context.Context) error {
			return second(there.RotateServiceToken(ctx, elastic, "elastic", "fleet-server", "token1", &grace))
		},
		"a delete of what is absent": func(ctx context.Context) error {
			return second(there.DeleteServiceToken(ctx, elastic, "elastic", "fleet-server", "absent"))
		},
		"a disabled user": func(ctx context.Context) error { return there.SetUserEnabled(ctx, elastic, "bob", false) },
		"a deleted role":  func(ctx context.Context) error { return second(there.DeleteRole(ctx, elastic, "watcher")) },
	} {
		ctx, report := WithReport(t.Context())
		err := take(ctx)
		if c, ok := report.Confirmation(); err != nil || !ok || c != (peer.Confirmation{Confirmed: 3, Members: 3}) {
			t.Errorf("%s: confirmed by %v (%v), %v", name, c, ok, err)
		}
	}
	ctx, report := WithReport(t.Context())
	if _, err := there.CreateServiceToken(ctx, elastic, "elastic", "fleet-server", "token2", TokenOptions{}); err != nil {
		t.Fatal(err)
	}
	if c, ok := report.Confirmation(); ok {
		t.Errorf("a create has waited for %v", c)
	}
}

func TestAReportAlwaysMentionsAnOldState(t *testing.T) {
	for _, hows := range [][]string{{"stale", "round"}, {"lease", "stale"}, {"stale", "file"}} {
		r := new(Report)
		for _, how := range hows {
			r.readBy(how)
		}
		if r.Read() != "stale" {
			t.Errorf("%v: reported %q", hows, r.Read())
		}
	}
}
