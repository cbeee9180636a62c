//go:build linux

package gray

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
	"jeton/test/releases"
)

// TestGrayHalfway stops commits and snapshot transfers halfway. It is separate from TestGray, whose rows must not
// share the processors with large snapshots.
func TestGrayHalfway(t *testing.T) {
	program := prepare(t)
	var building sync.Mutex // the second story finds the program in the cache
	latestRelease := func(t *testing.T) string {
		building.Lock()
		defer building.Unlock()
		return programtest.Release(t, releases.Latest)
	}
	run := func(name string, story func(*testing.T, string)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			story(t, program)
		})
	}
	run("SlowLink", func(t *testing.T, program string) { snapshotCrossesSlowLink(t, program, program) })
	run("SlowLinkFromLatestRelease", func(t *testing.T, program string) { snapshotCrossesSlowLink(t, latestRelease(t), program) })
	run("SlowLinkToLatestRelease", func(t *testing.T, program string) { snapshotCrossesSlowLink(t, program, latestRelease(t)) })
	run("SenderFreezes", survivorsServeAfterSenderFreezes)
	run("SenderVanishes", survivorsServeAfterSenderVanishes)
	run("ConnectionDies", receiverServesAfterConnectionDies)
	run("ConnectionDiesAndReceiverRestarts", receiverServesAfterConnectionDiesAndRestart)
	run("FailedCommit", revocationOutlastsFailedCommit)
}

// attempt bounds one request of a wait, so that a request that hangs does not hide a recovery.
const attempt = 10 * time.Second

// waitUntilGreen waits for three healthy voters.
func (c *cluster) waitUntilGreen() {
	c.t.Helper()
	testkit.Eventually(c.t, "three healthy voters", func() error {
		time.Sleep(time.Second) // each sample starts a process
		s := c.status(c.nodes)
		joining := slices.ContainsFunc(s.Nodes, func(m client.Member) bool { return m.Role != "voter" })
		if s.Status != "green" || joining {
			return fmt.Errorf("%s", s)
		}
		return nil
	})
}

// leaderAmong waits until one of the nodes leads, and returns that node and the others.
func (c *cluster) leaderAmong(nodes ...*node) (leading *node, others []*node) {
	c.t.Helper()
	admin := c.client(nodes...)
	testkit.Eventually(c.t, "a leader", func() error {
		members, err := admin.Members(testkit.Within(c.t, attempt))
		for _, n := range nodes {
			if slices.ContainsFunc(members.Nodes, func(m client.Member) bool { return m.Leader && m.Name == n.Name }) {
				leading = n
				return nil
			}
		}
		return errors.Join(err, errors.New("none of the nodes leads"))
	})
	return leading, without(nodes, leading)
}

func without(nodes []*node, left *node) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return n == left })
}

type token struct {
	name   string
	secret client.Secret
}

// createToken retries under a new name, because an attempt that fails may have created its token.
func (c *cluster) createToken(name string) (created token) {
	c.t.Helper()
	admin, attempts := c.client(c.nodes...), 0
	testkit.Eventually(c.t, "a new token", func() error {
		attempts++
		created.name = fmt.Sprint(name, "-", attempts)
		issued, err := admin.CreateToken(testkit.Within(c.t, attempt), account, created.name, client.TokenOptions{})
		created.secret = issued.Value
		return err
	})
	return created
}

// revoke waits until a node acknowledges the revocation without a warning.
func (c *cluster) revoke(at *node, revoked token, deadline time.Time) {
	c.t.Helper()
	admin := c.client(at)
	testkit.EventuallyWithin(c.t, time.Until(deadline).Round(time.Second), at.Name+" to revoke "+revoked.name, func() error {
		var warning error
		ctx := client.WithPending(testkit.Within(c.t, attempt), func(p client.Pending) { warning = fmt.Errorf("pending: %+v", p) })
		_, err := admin.RevokeTokens(ctx, []string{account + "/" + revoked.name})
		return errors.Join(err, warning)
	})
}

// waitUntilAdmitted waits until a node admits a valid token.
func (c *cluster) waitUntilAdmitted(at *node, valid token, deadline time.Time) {
	c.t.Helper()
	service := caller{Client: c.client(at)}
	testkit.EventuallyWithin(c.t, time.Until(deadline).Round(time.Second), at.Name+" to admit "+valid.name, func() error {
		return service.check(c.t.Context(), valid.secret)
	})
}

// wantRefused waits until each node decides about a revoked token, and fails the test if a node admits the token.
func (c *cluster) wantRefused(revoked token, nodes ...*node) {
	c.t.Helper()
	for _, n := range nodes {
		service, status := caller{Client: c.client(n)}, 0
		testkit.Eventually(c.t, n.Name+" to decide about "+revoked.name, func() bool {
			status = service.statusFor(c.t.Context(), revoked.secret)
			return status == http.StatusOK || status == http.StatusUnauthorized
		})
		if status == http.StatusOK {
			c.t.Errorf("%s admits the revoked token %s", n.Name, revoked.name)
		}
	}
}

// soon is the deadline for a step whose duration the test does not judge.
func soon() time.Time { return time.Now().Add(testkit.Patience) }
