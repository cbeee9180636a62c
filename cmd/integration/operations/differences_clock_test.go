package operations_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const year = 365 * 24 * time.Hour

// credentials are those that a purge by a wrong date would take.
type credentials struct{ service, access, join string }

func (w *world) issue(n *nodetest.Node, name string) credentials {
	w.t.Helper()
	return credentials{
		service: story.BearerOf(w.t, story.Must(w.t, n, http.MethodPost, story.Tokens+"/"+name, `{"expiration":"30d"}`)),
		access:  story.PairOf(w.t, n.Do(http.MethodPost, story.OAuth, story.OwnCredentials)).Access,
		join:    w.JoinToken(),
	}
}

func (w *world) accepts(c credentials) {
	w.t.Helper()
	for _, n := range w.Running() {
		story.WantStatus(w.t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(c.service)), "the service token at "+n.Name)
		story.WantStatus(w.t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(c.access)), "the access token at "+n.Name)
	}
}

// upkeepRuns waits until the node's upkeep has run from start to end. Each run records the uses of tokens.
func (w *world) upkeepRuns(n *nodetest.Node) {
	w.t.Helper()
	for range 2 {
		name := fmt.Sprint("probe", time.Now().UnixNano())
		story.Answers(w.t, w.Cluster, n, http.StatusOK, story.WhoAmI, nodetest.Bearer(story.Create(w.t, n, name)))
		w.Eventually("the upkeep", func() error {
			if w.token(n, name).LastUsed == 0 {
				return fmt.Errorf("the use of %s is not recorded", name)
			}
			return nil
		})
	}
}

func TestALeaderWithAWrongDateDeletesNothing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := start(t, 3, nil)
		leader := w.Leader()
		before := w.issue(leader, "before")

		w.machine(leader.Name).setClock(year)
		w.upkeepRuns(leader)
		w.JoinToken()

		w.diagnoses(w.Follower(), "the clock of "+leader.Name+" is 365 days ahead")
		w.accepts(before)
		w.health(w.Follower(), "yellow")
		w.measures(leader, "jeton_clock_offset_seconds", year.Seconds()-10, year.Seconds()+10)
		w.measures(w.Follower(), "jeton_clock_offset_seconds", -10, 10)
		w.logs(leader, "this node's clock differs")
		if err := w.Prepare("node3").TryStart(before.join); err != nil {
			t.Errorf("the join token from before: %v", err)
		}

		w.machine(leader.Name).setClock(0)
		w.health(leader, "green")
		w.logs(leader, "this node's clock agrees")
	})
}

func TestALeaderWithAWrongDateKeepsUsedJWTs(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const audience, account = "https://jeton.example", "/_security/service/apps/ci"
		w := start(t, 3, nil)
		leader, issuer := w.Leader(), testissuer.Offline("https://ci.example", "ES256")
		story.Must(t, leader, http.MethodPut, story.ClusterSettings, `{"persistent":{"oauth.issuer":"`+audience+`"}}`)
		story.Must(t, leader, http.MethodPut, account, `{"roles":["superuser"]}`)
		story.Must(t, leader, http.MethodPut, "/_jeton/issuer/ci", fmt.Sprintf(`{"url":%q,"audience":%q,"jwks":%s}`, issuer.URL, audience, issuer.JWKS()))
		story.Must(t, leader, http.MethodPut, account+"/credential/trust/once", `{"issuer":"ci","claims":{"repository_id":"42"},"single_use":true}`)
		form := "grant_type=client_credentials&client_assertion_type=urn:ietf:params:oauth:client-assertion-type:jwt-bearer&client_assertion=" + issuer.Sign(issuer.GitHub(audience))
		exchange := func() nodetest.Answer {
			return w.Follower().Do(http.MethodPost, "/oauth2/token", form, nodetest.Header("Content-Type", "application/x-www-form-urlencoded"), nodetest.Header("Authorization", ""))
		}
		story.WantStatus(t, http.StatusOK, exchange(), "the first exchange")

		w.machine(leader.Name).setClock(year)
		w.upkeepRuns(leader)

		story.WantStatus(t, http.StatusUnauthorized, exchange(), "the replay")
	})
}

func TestANodeThatStartsWithAWrongDateUsesTheTimeOfTheMajority(t *testing.T) {
	t.Parallel()
	for name, wrong := range map[string]time.Duration{"ahead": year, "behind": -year} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				w := start(t, 3, nil)
				n := w.Follower()
				n.Stop()
				w.machine(n.Name).setClock(wrong)
				n.Restart()
				w.WaitReady()
				w.diagnoses(n, "the clock of "+n.Name+" is 365 days "+name)

				w.accepts(w.issue(n, "issued"))
				w.upkeepRuns(n)
				if token := w.token(n, "issued"); time.Until(time.UnixMilli(token.Expires)).Round(24*time.Hour) != 30*24*time.Hour || time.Since(time.UnixMilli(token.LastUsed)).Abs() > 2*time.Hour {
					t.Errorf("a token of 30 days that was just used: %+v", token)
				}
			})
		})
	}
}

func TestTwoVotersPurgeByTheEarlierClock(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := start(t, 2, nil)
		before := w.issue(w.Leader(), "before")
		wrong := w.Leader()
		wrong.Stop()
		w.machine(wrong.Name).setClock(year)
		wrong.Restart()
		w.WaitReady()
		w.lead(wrong)
		w.upkeepRuns(wrong)
		w.diagnoses(wrong, "the clock of "+wrong.Name+" is 365 days ahead")

		w.machine(wrong.Name).setClock(0)
		w.accepts(before)
	})
}

func TestWhatHasExpiredByAMajorityOfTheClocksIsPurgedAndLogged(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, skip := startSkipping(t)
		w.issue(w.Leader(), "old")
		w.leap(40 * 24 * time.Hour)
		skip(25 * time.Hour)
		w.says("the logs", func() (all string) {
			for _, n := range w.Nodes {
				all += w.machine(n.Name).log.String()
			}
			return all
		}, "expired records were purged", "service_tokens=1", "oauth_tokens=1")
		if listed := story.Must(t, w.Leader(), http.MethodGet, story.Credentials, "").Body; strings.Contains(listed, `"old"`) {
			t.Errorf("the token is still there: %s", listed)
		}
	})
}

func TestALoneNodeHoldsOffAfterALeapAndSaysSo(t *testing.T) {
	t.Parallel()
	for name, leap := range map[string]func(*world, *nodetest.Node){
		"while it runs": func(w *world, n *nodetest.Node) { w.machine(n.Name).setClock(year) },
		"while it is down": func(w *world, n *nodetest.Node) {
			n.Stop()
			w.machine(n.Name).setClock(year)
			n.RestartAtSameAddress()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				w := start(t, 1, nil)
				n := w.Nodes[0]
				before := w.issue(n, "before")

				leap(w, n)
				w.upkeepRuns(n)
				w.logs(n, "keeps what has expired")
				w.reports(n, "365 days", "keeps what has expired", "24 hours")
				n.Stop()
				n.RestartAtSameAddress()
				w.upkeepRuns(n)
				w.JoinToken()

				w.machine(n.Name).setClock(0)
				w.accepts(before)
				if err := w.Prepare("node1").TryStart(before.join); err != nil {
					t.Errorf("the join token from before: %v", err)
				}
			})
		})
	}
}

func TestACorrectedClockLeavesNothingInTheFuture(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := start(t, 1, nil)
		n := w.Nodes[0]
		lasting := story.Create(t, n, "lasting")
		w.machine(n.Name).setClock(year)
		story.Answers(t, w.Cluster, n, http.StatusOK, story.WhoAmI, nodetest.Bearer(lasting))
		access := story.PairOf(t, n.Do(http.MethodPost, story.OAuth, story.OwnCredentials)).Access
		join := w.JoinToken()
		w.upkeepRuns(n)

		w.machine(n.Name).setClock(0)

		w.logs(n, "times in the future were corrected")
		story.Answers(t, w.Cluster, n, http.StatusUnauthorized, story.WhoAmI, nodetest.Bearer(access))
		if used := time.UnixMilli(w.token(n, "lasting").LastUsed); time.Since(used).Abs() > 2*time.Hour {
			t.Errorf("the token was last used at %s", used)
		}
		w.upkeepRuns(n)
		if err := w.Prepare("node1").TryStart(join); err == nil || !strings.Contains(err.Error(), "unknown or has expired") {
			t.Errorf("a join token that would be valid for a year: %v", err)
		}
	})
}

func (w *world) lead(n *nodetest.Node) {
	w.t.Helper()
	w.Eventually(n.Name+" to lead", func() error {
		if a := n.Do(http.MethodPost, "/_jeton/leadership/_transfer", `{"node":"`+n.Name+`"}`); !n.Leads() {
			return fmt.Errorf("%d %s", a.Status, a.Body)
		}
		return nil
	})
}

// times are those of a service token, in Unix milliseconds.
type times struct {
	Expires  int64 `json:"expiration"`
	LastUsed int64 `json:"last_used"`
}

func (w *world) token(n *nodetest.Node, name string) times {
	w.t.Helper()
	var listed struct{ Tokens map[string]times }
	story.Decode(w.t, story.Must(w.t, n, http.MethodGet, story.Credentials+"?detail=true", "").Body, &listed)
	return listed.Tokens[name]
}
