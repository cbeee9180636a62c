package operations_test

import (
	"strings"
	"testing"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// edited returns a new join token after a change.
func (w *world) edited(change func(*peer.JoinToken)) string {
	w.t.Helper()
	token, err := peer.ParseJoinToken(w.JoinToken())
	if err != nil {
		w.t.Fatal(err)
	}
	change(&token)
	return token.Encode()
}

// refusal returns the error with which a new node exits.
func (w *world) refusal(name, token string) string {
	w.t.Helper()
	err := w.Prepare(name).TryStart(token)
	if err == nil {
		w.t.Fatalf("%s has joined", name)
	}
	return err.Error()
}

// warning returns the first reason that a new node logs while it keeps trying.
func (w *world) warning(settings ...string) string {
	w.t.Helper()
	n := w.Prepare("new")
	defer n.Begin(settings...).End()
	w.logs(n, " yet")
	_, rest, _ := strings.Cut(w.machine(n.Name).log.String(), " yet")
	line, _, _ := strings.Cut(rest, "\n")
	_, reason, _ := strings.Cut(line, `="`)
	return strings.TrimSuffix(reason, `"`)
}

func TestEachRefusalOfAJoinGivesTheCauseAndOneNextStep(t *testing.T) {
	t.Parallel()
	const newToken = "create a new one with `jeton node join-token` and pass it to --join"
	const secret = "cluster.join_secret=" + nodetest.JoinSecret
	for name, c := range map[string]struct {
		nodes       int
		join        func(w *world, token *string) string // the node "new" starts with *token
		cause, step string
	}{
		"the name of the leader": {1, func(w *world, _ *string) string { return w.refusal("node0", w.JoinToken()) },
			"another node of the cluster is named [node0]", "set a different node.name"},
		"the name of an unreachable member": {3, func(w *world, _ *string) string {
			token := w.JoinToken()
			w.lead(w.Nodes[0])
			w.Nodes[2].Stop()
			return w.refusal("node2", token)
		}, "[node2] belongs to a member that is unreachable", "if its data is lost, run `jeton node remove node2` and start this node again"},
		"a damaged token": {1, func(w *world, _ *string) string { return w.refusal("new", w.JoinToken()+"!") },
			"the join token is damaged", "copy the whole line that `jeton node join-token` printed"},
		"an unknown token": {1, func(w *world, _ *string) string {
			return w.refusal("new", w.edited(func(t *peer.JoinToken) { t.ID = "revoked" }))
		}, "unknown or has expired", newToken},
		"an expired token": {1, func(w *world, _ *string) string {
			token := w.JoinToken()
			w.machine("node0").setClock(year)
			return w.refusal("new", token)
		}, "the join token has expired", newToken},
		"a used token": {1, func(w *world, _ *string) string {
			token := w.JoinToken()
			if err := w.Prepare("first").TryStart(token); err != nil {
				w.t.Fatal(err)
			}
			return w.refusal("new", token)
		}, "already used the join token", newToken},
		"an older release": {1, func(w *world, _ *string) string { return w.refusal("old", w.JoinToken()) },
			"feature level", "upgrade this node to the version that `jeton node list` shows"},
		"a token of another cluster": {1, func(w *world, token *string) string {
			*token = w.edited(func(t *peer.JoinToken) { t.CA = "another" })
			return w.warning()
		}, "does not belong to the cluster that the join token is for", "create a new token with `jeton node join-token` and pass it to --join"},
		"members that are down": {1, func(w *world, token *string) string {
			*token = w.JoinToken()
			w.Nodes[0].Stop()
			return w.warning()
		}, "connection refused", "check that a member runs there and that its transport.port is open"},
		"no leader": {2, func(w *world, token *string) string {
			*token = w.JoinToken()
			w.Follower().Drop()
			return w.warning()
		}, "the cluster has no leader", "start the voters that `jeton status` shows as down"},
		"a seed that refuses the connection": {1, func(w *world, _ *string) string {
			return w.warning(secret, "discovery.seed_hosts="+testkit.FreeAddress(w.t))
		}, "connection refused", "start those nodes, or correct discovery.seed_hosts"},
		"a seed that is an HTTP port": {1, func(w *world, _ *string) string {
			_, address, _ := strings.Cut(w.Nodes[0].URL(), "//")
			return w.warning(secret, "discovery.seed_hosts="+address)
		}, "not a transport port", "put the node's transport.port in discovery.seed_hosts)"},
		"a seed without a join secret": {1, func(w *world, _ *string) string {
			return w.warning(secret, "discovery.seed_hosts="+w.Nodes[0].TransportAddress())
		}, "takes no join secret", "set cluster.join_secret_file there too)"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				var token string
				w := start(t, c.nodes, func(name string, o *node.Options) {
					if name != "old" {
						o.Level = node.FeatureLevel + 1
					}
					if token != "" {
						o.JoinToken = token
					}
				})
				said := c.join(w, &token)
				t.Log(said)
				if !strings.Contains(said, c.cause) || !strings.HasSuffix(said, c.step) {
					t.Errorf("want the cause %q, and then only %q", c.cause, c.step)
				}
			})
		})
	}
}
