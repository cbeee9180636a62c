package node_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/node/nodetest"
	"jeton/protect/fleet"
)

// goldenLevel12 is what a release has stored of feature levels 8 to 12. Its credentials have long
// expired, so the tests set the node's clock back to Written. test/releases describes the other fields.
type goldenLevel12 struct {
	Written          time.Time
	Records, Unsaved map[string]json.RawMessage

	UnusedString   string `json:"unused_string"`
	UsedString     string `json:"used_string"`
	EnrolledToken  string `json:"enrolled_token"`
	ConvertedToken string `json:"converted_token"`
	DeliveredToken string `json:"delivered_token"`

	Session         string
	PersonalToken   string `json:"personal_token"`
	OutsiderSession string `json:"outsider_session"`

	Guards map[string]fleet.Instance
}

// forEachReleaseSinceLevel12 is forEachRelease without the releases before feature level 12.
func forEachReleaseSinceLevel12(t *testing.T, test func(t *testing.T, release string, golden goldenLevel12)) {
	forEachRelease(t, func(t *testing.T, release string) {
		if slices.Contains([]string{"ce82578", "dda1b1e", "4dc7338", "63ae083e", "8e6a1936"}, filepath.Base(release)) {
			return
		}
		golden := decoded[goldenLevel12](t, goldenFile(t, release, "level12.json"))
		if len(golden.Records) == 0 || len(golden.Unsaved) == 0 || len(golden.Guards) == 0 {
			t.Fatalf("a part of level12.json is missing: %+v", golden)
		}
		test(t, release, golden)
	})
}

func TestTheGoldenFilesKeepEveryFieldOfLevels8To12(t *testing.T) {
	forEachReleaseSinceLevel12(t, func(t *testing.T, release string, golden goldenLevel12) {
		for _, kind := range []string{"stopped", "killed", "compacted", "recovered"} {
			t.Run(kind, func(t *testing.T) {
				_, _, m := readGolden(t, release, kind)
				var snapshot strings.Builder
				if _, err := m.Snapshot().WriteTo(&snapshot); err != nil {
					t.Fatal(err)
				}
				lines := strings.Split(snapshot.String(), "\n")
				wantGoldenLines(t, lines, golden.Records)
				wantGoldenLines(t, lines, golden.Unsaved)
			})
		}
		wantGoldenBackups(t, release, golden.Records)
	})
}

// wantGoldenBackups checks that a release's plain and sealed backups both have the records.
func wantGoldenBackups(t *testing.T, release string, records map[string]json.RawMessage) {
	for _, file := range []string{"plain.backup", "sealed.backup"} {
		t.Run(file, func(t *testing.T) {
			var lines []string
			for _, record := range readGoldenBackup(t, release, file) {
				line, err := json.Marshal(record)
				if err != nil {
					t.Fatal(err)
				}
				lines = append(lines, string(line))
			}
			wantGoldenLines(t, lines, records)
		})
	}
}

func TestEnrollmentsPeopleAndMarkersWorkInTheGoldenDataDirectories(t *testing.T) {
	testkit.Long(t)
	forEachReleaseSinceLevel12(t, func(t *testing.T, release string, golden goldenLevel12) {
		for _, kind := range []string{"stopped", "killed", "compacted", "recovered"} {
			t.Run(kind, func(t *testing.T) {
				t.Parallel()
				testkit.Virtual(t, func(t *testing.T) {
					p := startGoldenPlant(t, golden, 0)
					p.cluster.Password = "golden-elastic"
					p.node = p.cluster.Prepare("node0")
					extract(t, filepath.Join(release, kind+".tar.gz"), p.node.Dir)
					p.node.Restart()
					p.cluster.WaitReady()

					p.wantRuleForPeople()
					p.wantGuardsRemembered()
					p.wantEnrollsOnce(golden.UnusedString)
					p.wantNotEnrolled(golden.UsedString, "already enrolled")
					p.wantEnrolledTokens()
				})
			})
		}
	})
}

func TestEnrolledTokensAndPeopleWorkAfterAGoldenBackupIsRestored(t *testing.T) {
	testkit.Long(t)
	forEachReleaseSinceLevel12(t, func(t *testing.T, release string, golden goldenLevel12) {
		for file, passphrase := range map[string]string{"plain.backup": "", "sealed.backup": `{"passphrase":"golden-passphrase"}` + "\n"} {
			t.Run(file, func(t *testing.T) {
				t.Parallel()
				testkit.Virtual(t, func(t *testing.T) {
					p := startGoldenPlant(t, golden, 1)
					p.node = p.cluster.Nodes[0]
					restoreGolden(t, p.cluster, passphrase+string(goldenFile(t, release, file)))

					p.wantRuleForPeople()

					// Backups omit markers and enrollment strings, so the waiting machine needs a new string.
					if guards := p.guards(); len(guards) != 0 {
						t.Errorf("the new cluster lists the guards %+v", guards)
					}
					p.wantNotEnrolled(golden.UnusedString, "does not know this enrollment string")
					a := story.Must(t, p.node, http.MethodPost, "/_security/service/plant/press/credential/token/awaited/_rotate", `{"enroll_within":"1h"}`)
					p.wantEnrollsOnce(story.BearerOf(t, a))
					p.wantEnrolledTokens()
				})
			})
		}
	})
}

// goldenPlant is a cluster with the namespace "plant" of the golden files.
type goldenPlant struct {
	t       *testing.T
	golden  goldenLevel12
	clock   clock
	cluster *nodetest.Cluster
	node    *nodetest.Node
}

// startGoldenPlant starts a cluster whose clock continues from the moment when the release wrote its files.
func startGoldenPlant(t *testing.T, golden goldenLevel12, nodes int) *goldenPlant {
	p := &goldenPlant{t: t, golden: golden}
	p.clock.pass(time.Until(golden.Written))
	p.cluster = nodetest.StartWith(t, nodes, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}, Tune: p.clock.tune})
	return p
}

// wantAtPanel checks how the service plant/panel decides a request such as "GET /dials".
func (p *goldenPlant) wantAtPanel(status int, request, who, secret string) {
	p.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	story.WantStatus(p.t, status, p.node.Do(method, "/_jeton/check/plant/panel"+path, "", nodetest.Bearer(secret)), request+" by "+who)
}

// wantRuleForPeople checks that the rule admits only a person with its role, until that person signs out.
func (p *goldenPlant) wantRuleForPeople() {
	session := nodetest.Bearer(p.golden.Session)
	fresh := story.PairOf(p.t, story.Form(p.t, p.node, "/oauth2/token", session, "grant_type", "client_credentials", "service", "plant/panel")).Access
	personal := map[string]string{"a person's stored token": p.golden.PersonalToken, "a person's new token": fresh}
	for who, secret := range personal {
		p.wantAtPanel(http.StatusOK, "GET /dials", who, secret)
		p.wantAtPanel(http.StatusForbidden, "POST /dials", who, secret)
		p.wantAtPanel(http.StatusForbidden, "GET /readings", who, secret)
	}
	p.wantAtPanel(http.StatusForbidden, "GET /dials", "a service account", p.golden.EnrolledToken)

	outsider := story.PairOf(p.t, story.Form(p.t, p.node, "/oauth2/token", nodetest.Bearer(p.golden.OutsiderSession), "grant_type", "client_credentials", "service", "plant/panel")).Access
	p.wantAtPanel(http.StatusForbidden, "GET /dials", "a person without the role", outsider)

	story.Must(p.t, p.node, http.MethodPost, "/_jeton/logout", "", session)
	for who, secret := range personal {
		p.wantAtPanel(http.StatusUnauthorized, "GET /dials", who+" after the logout", secret)
	}
}

// guards returns the guards that the node lists, by their services.
func (p *goldenPlant) guards() map[string]fleet.Instance {
	p.t.Helper()
	var list fleet.List
	story.Decode(p.t, story.Must(p.t, p.node, http.MethodGet, "/_jeton/fleet", "").Body, &list)
	guards := map[string]fleet.Instance{}
	for _, i := range list.Instances {
		if i.Kind == fleet.Guard {
			guards[i.Service] = i
		}
	}
	return guards
}

// wantGuardsRemembered checks that the node reports the services whose guards are missing, until
// somebody declares those guards dead.
func (p *goldenPlant) wantGuardsRemembered() {
	if got, want := p.guards()["plant/forgotten"], p.golden.Guards["plant/forgotten"]; got.ID != want.ID || got.State != fleet.Forgotten || got.ForgottenBy != want.ForgottenBy || got.LastGuard {
		p.t.Errorf("the forgotten guard is %+v, and was %+v", got, want)
	}
	// The guard of plant/running was connected when the release stopped, and never returns.
	for _, service := range []string{"plant/lost", "plant/running"} {
		want := p.golden.Guards[service]
		p.cluster.Eventually(service+" to be reported without a guard", func() error {
			if got := p.guards()[service]; got.ID != want.ID || got.Host != want.Host || got.State != fleet.Lost || !got.LastGuard {
				return fmt.Errorf("its guard is %+v, and was %+v", got, want)
			}
			return nil
		})
		story.Must(p.t, p.node, http.MethodPost, "/_jeton/fleet/"+want.ID+"/_forget", "")
		if got, listed := p.guards()[service]; listed {
			p.t.Errorf("a guard that was declared dead is listed as %+v", got)
		}
	}
}

// enroll presents an enrollment string as a new machine, and returns the secret that the machine chose.
func (p *goldenPlant) enroll(text string) (secret string, a nodetest.Answer) {
	p.t.Helper()
	parsed, err := token.ParseEnrollment(text)
	if err != nil {
		p.t.Fatal(err)
	}
	bearer := parsed.Bearer
	bearer.Secret = token.NewSecret()
	request := fmt.Sprintf(`{"enrollment_string":%q,"hash":%q}`, text, token.HashFast(bearer.Secret).Text())
	return bearer.Encode(), p.node.Do(http.MethodPost, "/_jeton/enrollment", request, nodetest.Header("Authorization", ""))
}

func (p *goldenPlant) wantEnrollsOnce(text string) {
	p.t.Helper()
	secret, a := p.enroll(text)
	story.WantStatus(p.t, http.StatusOK, a, "an enrollment")
	p.wantNotEnrolled(text, "already enrolled")
	p.wantAtPanel(http.StatusOK, "GET /readings", "a newly enrolled token", secret)
}

func (p *goldenPlant) wantNotEnrolled(text, reason string) {
	p.t.Helper()
	secret, a := p.enroll(text)
	if a.Status != http.StatusBadRequest || !strings.Contains(a.Body, reason) {
		p.t.Errorf("an enrollment: %d %s, want a refusal with %q", a.Status, a.Body, reason)
	}
	p.wantAtPanel(http.StatusUnauthorized, "GET /readings", "a refused machine", secret)
}

// wantEnrolledTokens checks that the machines can call their service, and that a machine renews its
// token when that is due. It advances the clock by 16 days.
func (p *goldenPlant) wantEnrolledTokens() {
	p.wantAtPanel(http.StatusOK, "GET /readings", "an enrolled token", p.golden.EnrolledToken)
	p.wantAtPanel(http.StatusOK, "GET /readings", "a converted token", p.golden.ConvertedToken)
	p.wantAtPanel(http.StatusOK, "GET /readings", "a previous secret in its grace period", p.golden.DeliveredToken)

	p.clock.pass(16 * 24 * time.Hour)
	p.wantAtPanel(http.StatusUnauthorized, "GET /readings", "a previous secret after its grace period", p.golden.DeliveredToken)
	next, ok := token.ParseBearer(p.golden.EnrolledToken)
	if !ok {
		p.t.Fatalf("%q is not a service token", p.golden.EnrolledToken)
	}
	next.Secret = token.NewSecret()
	story.Must(p.t, p.node, http.MethodPost, "/_jeton/renewal", fmt.Sprintf(`{"hash":%q}`, token.HashFast(next.Secret).Text()), nodetest.Bearer(p.golden.EnrolledToken))
	p.wantAtPanel(http.StatusOK, "GET /readings", "a renewed token", next.Encode())
}
