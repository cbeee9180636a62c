package ops

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/token"
)

func (n *node) backup(passphrase string) string {
	n.world.T.Helper()
	b, err := n.SaveBackup(n.world.T.Context(), n.operator, token.SecretFrom(passphrase))
	if err != nil {
		n.world.T.Fatal(err)
	}
	var out bytes.Buffer
	if _, err := b.WriteTo(&out); err != nil {
		n.world.T.Fatal(err)
	}
	return out.String()
}

func (n *node) restoreFrom(r RestoreRequest) (RestoreReport, error) {
	r.Confirmed = true
	return n.RestoreBackup(n.world.T.Context(), n.operator, r)
}

func (n *node) mustRestore(r RestoreRequest) RestoreReport {
	n.world.T.Helper()
	report, err := n.restoreFrom(r)
	if err != nil {
		n.world.T.Fatal(err)
	}
	return report
}

func (n *node) expectNothingStaged() {
	n.world.T.Helper()
	if s, there := n.state.Current().Staging(); there {
		n.world.T.Errorf("%+v is left", s)
	}
}

func TestARestoreIsAppliedOncePerId(t *testing.T) {
	n := oneNode(t)
	text := n.backup("")
	n.createToken("late")
	first := n.mustRestore(RestoreRequest{ID: "r1", Body: strings.NewReader(text)})
	n.createToken("later")
	again := n.mustRestore(RestoreRequest{ID: "r1", Body: strings.NewReader(text)})
	if len(first.Listings) != 1 || len(again.Listings) != 1 || again.At != first.At {
		t.Errorf("%+v, then %+v", first, again)
	}
	if _, there := n.state.Current().ServiceToken("elastic/fleet-server", "later"); !there {
		t.Error("it was carried out a second time")
	}
	if last, err := n.LastRestore(t.Context(), n.operator, ""); err != nil || last.ID != "r1" {
		t.Errorf("%+v, %v", last, err)
	}
}

func TestADryRunAndADamagedBackupChangeNothing(t *testing.T) {
	n := oneNode(t)
	text := n.backup("")
	n.createToken("late")
	if report := n.mustRestore(RestoreRequest{DryRun: true, Body: strings.NewReader(text)}); !report.DryRun || len(report.Listings) != 1 {
		t.Errorf("%+v", report)
	}
	_, err := n.restoreFrom(RestoreRequest{Body: strings.NewReader(text[:len(text)-1])})
	if _, argument := errors.AsType[*auth.ArgumentError](err); !argument {
		t.Errorf("cut short: %v", err)
	}
	lost := errors.New("connection lost")
	if _, err := n.restoreFrom(RestoreRequest{Body: io.MultiReader(strings.NewReader(text[:len(text)-9]), broken{lost})}); !errors.Is(err, lost) {
		t.Errorf("%v", err)
	}
	n.expectNothingStaged()
	if _, there := n.state.Current().ServiceToken("elastic/fleet-server", "late"); !there {
		t.Error("the token is gone")
	}
}

type broken struct{ err error }

func (b broken) Read([]byte) (int, error) { return 0, b.err }

func TestAnAbandonedRestoreIsDropped(t *testing.T) {
	n := oneNode(t)
	n.propose(&fsm.StageRestore{Stage: "left", Now: n.world.Now.UnixMilli(), Records: []fsm.Restorable{{User: &fsm.User{Name: "x"}}}})
	n.world.Now = n.world.Now.Add(abandonedAfter - time.Second)
	if err := n.DropAbandonedRestore(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, left := n.state.Current().Staging(); !left {
		t.Error("it was dropped too early")
	}
	n.world.Now = n.world.Now.Add(time.Second)
	if err := n.DropAbandonedRestore(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.expectNothingStaged()
}

// foundedWith is a cluster of that name with a CA that can sign.
func foundedWith(t *testing.T, name string) *node {
	n := newWorld(t).node()
	n.propose(&fsm.BootstrapCluster{
		Cluster: fsm.Cluster{UUID: name, Name: name}, CA: n.world.newCA(name),
		User: fsm.User{Name: auth.ReservedUser, Password: "{bcrypt}x"}, Member: fsm.Member(n.Member.Node),
	})
	n.propose(&fsm.RaiseLevel{Level: fsm.Level, Members: []string{n.Member.ID}})
	return n
}

// The CA of the backup is followed where its key was opened, and nowhere else.
func TestTheCAOfABackupIsFollowedOnlyWithItsKey(t *testing.T) {
	old, n := foundedWith(t, "old"), foundedWith(t, "another")
	const passphrase = "correct horse battery"
	text := old.backup(passphrase)
	for _, step := range []struct {
		r    RestoreRequest
		want RestoredCA
	}{
		{RestoreRequest{DryRun: true}, CAKept},
		{RestoreRequest{Passphrase: token.SecretFrom(passphrase), DryRun: true}, CAWouldRotate},
		{RestoreRequest{Passphrase: token.SecretFrom(passphrase)}, CARotationStarted},
	} {
		if n.state.Current().CARotation().UnderWay() {
			t.Errorf("a rotation has begun before %s", step.want)
		}
		step.r.Body = strings.NewReader(text)
		if report := n.mustRestore(step.r); report.CA != step.want {
			t.Errorf("%q, want %q", report.CA, step.want)
		}
	}
	if next := n.state.Current().CARotation().Next; next == nil || *next != *old.state.Current().CA() {
		t.Error("the rotation leads to another CA than the backup's")
	}
	if _, err := n.restoreFrom(RestoreRequest{Passphrase: token.SecretFrom("another passphrase"), Body: strings.NewReader(text)}); err == nil || !strings.Contains(err.Error(), "not the one that sealed") {
		t.Errorf("a wrong passphrase: %v", err)
	}
}

// rotateCA has the cluster of this node alone go over to a new CA.
func (n *node) rotateCA() {
	n.world.T.Helper()
	if err := n.RotateCA(n.world.T.Context(), n.operator, false); err != nil {
		n.world.T.Fatal(err)
	}
	next := n.expectStage(CATrusting)
	n.certificates.Trusted, n.certificates.Issuer = []string{next}, next
	for range 2 {
		n.certificates.Version = n.state.Current().CARotation().Version
		n.advance()
	}
	n.expectStage(CAIdle)
}

// A restore does not bring back what was revoked. That includes a replaced CA, whose key
// may have been compromised.
func TestAReplacedCAIsRestoredOnlyOnRequest(t *testing.T) {
	n := foundedWith(t, "one")
	const passphrase = "correct horse battery"
	text := n.backup(passphrase)
	previous := *n.state.Current().CA()
	n.rotateCA()
	for _, step := range []struct {
		r    RestoreRequest
		want RestoredCA
	}{
		{RestoreRequest{}, CAKept},
		{RestoreRequest{DryRun: true}, CAStaysReplaced},
		{RestoreRequest{ID: "r1"}, CAStaysReplaced},
		{RestoreRequest{ID: "r1"}, CAStaysReplaced}, // sent again
		{RestoreRequest{BringBack: true, DryRun: true}, CAWouldRotate},
		{RestoreRequest{BringBack: true}, CARotationStarted},
	} {
		if n.state.Current().CARotation().UnderWay() {
			t.Fatalf("a rotation has begun before %s", step.want)
		}
		if step.want != CAKept {
			step.r.Passphrase = token.SecretFrom(passphrase)
		}
		step.r.Body = strings.NewReader(text)
		if report := n.mustRestore(step.r); report.CA != step.want {
			t.Errorf("%q, want %q", report.CA, step.want)
		}
	}
	if next := n.state.Current().CARotation().Next; next == nil || *next != previous {
		t.Error("the rotation leads to another CA than the backup's")
	}
}
