package services_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/fsm"
	"jeton/httpapi/response"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/resource"
	"jeton/node/nodetest"
)

// sticker is the struct of the kinds that only this test has. They show that a row is all it takes.
type sticker struct {
	Text   string   `json:"text,omitempty"`
	Pinned bool     `json:"pinned"`
	Tags   []string `json:"tags,omitempty"`
}

func (sticker) CheckForm(string) []string { return nil }

func stickerKind(name, path string) *resource.Kind {
	return &resource.Kind{
		Name: name, Help: "A sticker is for tests.", Path: path, Level: fsm.Level,
		New: func() resource.Settings { return new(sticker) },
		Fields: []resource.Field{
			{Key: "text", Type: resource.Word, Help: "Its text."},
			{Key: "pinned", Type: resource.Bool, Default: "true", Help: "Whether it stays on top."},
			{Key: "tags", Type: resource.Names, Help: "Its tags."},
		},
		Examples: [2]string{`{"text": "first"}`, `{"text": "second", "pinned": false, "tags": ["a", "b"]}`},
	}
}

// The conformance test of the kinds of records. It reads the table, so no kind can stay out of it.
func TestEveryKindOfRecordBehavesAlike(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		shipped := resource.Kinds
		t.Cleanup(func() { resource.Kinds = shipped })
		labels := stickerKind("label", "/_jeton/label/:namespace/:name")
		labels.Teams = true
		// Its name has a namespace, but its row does not open it to teams.
		closed := stickerKind("price_tag", "/_jeton/price_tag/:namespace/:name")
		resource.Kinds = append(slices.Clip(shipped), stickerKind("sticker", "/_jeton/sticker/:name"), labels, closed)

		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}})
		admin := commandtest.OperatorAt(t, c.Nodes[0])
		c.Eventually("the cluster has the newest level", func() error { return atLevel(admin, fsm.Level) })
		admin.Must("settings", "set", "oauth.issuer=https://jeton.example")
		for team, pattern := range map[string]string{"owners": "example/*", "strangers": "other/*"} {
			admin.Must("role", "create", team, "--manage", pattern, "--may-grant", "read", "--may-grant", "write")
			admin.Must("account", "create", "teams/"+team, "--role", team)
		}
		teams := map[string]nodetest.Option{}
		for _, team := range []string{"owners", "strangers"} {
			teams[team] = nodetest.Bearer(admin.Value("token", "create", "teams/"+team+"/ci"))
		}

		for _, kind := range resource.Kinds {
			name := kind.Example()
			name[len(name)-1] = "subject"
			for _, step := range []struct {
				name string
				run  func(subject)
			}{
				{"put, get and delete", subject.livesAndDies},
				{"conditions", subject.changesOnlyUnderItsCondition},
				{"revocation", subject.changesAtEveryNodeAtOnce},
				{"delegation and dry runs", subject.isJudgedAlikeInADryRun},
				{"export and apply", subject.survivesExportAndApply},
				{"backup and restore", subject.survivesARestore},
				{"audit", subject.wasAudited},
			} {
				testkit.Case(t, kind.Name+"/"+step.name, func(t *testing.T) {
					s := subject{t, c, commandtest.OperatorAt(t, c.Nodes[0]), teams, kind, name}
					defer s.send(http.MethodDelete, "", "")
					step.run(s)
				})
			}
			// The examples of later kinds may refer to this one.
			subject{t: t, cluster: c, kind: kind, name: kind.Example()}.put(0, "", http.StatusOK)
		}
	})
}

func atLevel(o commandtest.Operator, level int) error {
	var members response.Members
	if err := json.Unmarshal([]byte(o.Must("node", "list", "-o", "json")), &members); err != nil || members.Level == level {
		return err
	}
	return fsm.ErrAboveLevel
}

// subject is the record that the conformance test changes.
type subject struct {
	t       *testing.T
	cluster *nodetest.Cluster
	admin   commandtest.Operator
	teams   map[string]nodetest.Option
	kind    *resource.Kind
	name    resource.Name
}

func (s subject) path() string {
	parts := s.name
	return regexp.MustCompile(`:\w+`).ReplaceAllStringFunc(s.kind.Path, func(string) (part string) {
		part, parts = parts[0], parts[1:]
		return part
	})
}

func (s subject) send(method, query, body string, as ...nodetest.Option) nodetest.Answer {
	return s.cluster.Nodes[0].Do(method, s.path()+query, body, as...)
}

func (s subject) expect(what string, got nodetest.Answer, status int) nodetest.Answer {
	s.t.Helper()
	if got.Status != status {
		s.t.Fatalf("%s: status %d, want %d: %s", what, got.Status, status, got.Body)
	}
	return got
}

func (s subject) put(example int, query string, status int) nodetest.Answer {
	s.t.Helper()
	return s.expect("PUT"+query, s.send(http.MethodPut, query, s.kind.Examples[example]), status)
}

func (s subject) delete(query string, status int) nodetest.Answer {
	s.t.Helper()
	return s.expect("DELETE"+query, s.send(http.MethodDelete, query, ""), status)
}

// storedAt returns the record as a node has it, or the zero value.
func (s subject) storedAt(n *nodetest.Node, as ...nodetest.Option) response.Record {
	s.t.Helper()
	var config response.Config
	got := s.expect("GET", n.Do(http.MethodGet, "/_jeton/config?name="+url.QueryEscape(s.name.String()), "", as...), http.StatusOK)
	story.Decode(s.t, got.Body, &config)
	for _, record := range config.Records {
		if string(record.Kind) == s.kind.Name {
			return record
		}
	}
	return response.Record{}
}

func (s subject) etag() string { return s.storedAt(s.cluster.Nodes[0]).ETag }

func (s subject) expectETag(when, want string) {
	s.t.Helper()
	if got := s.etag(); got != want {
		s.t.Fatalf("%s, the record has the ETag %q, want %q", when, got, want)
	}
}

func (s subject) livesAndDies() {
	for i, example := range s.kind.Examples {
		if got := s.put(i, "", http.StatusOK).Body; !strings.Contains(got, `"created":`+strconv.FormatBool(i == 0)) {
			s.t.Errorf("example %d: %v", i, got)
		}
		var sent, stored resource.Body
		if json.Unmarshal([]byte(example), &sent) != nil || json.Unmarshal(s.storedAt(s.cluster.Nodes[0]).Body, &stored) != nil {
			s.t.Fatal("a body is not an object")
		}
		shown := s.expect("GET", s.send(http.MethodGet, "", ""), http.StatusOK).Body
		for key, value := range sent {
			f, _ := resource.Lookup(s.kind.Fields, key)
			want, _ := json.Marshal(value)
			if f.Type != resource.KeySet && !f.IsDefault(string(want)) && (string(stored[key]) != string(want) || !strings.Contains(shown, string(want))) {
				s.t.Errorf("%s was sent as %s, stored as %s, and shown in %s", key, want, stored[key], shown)
			}
		}
	}
	s.expect("an unknown field", s.send(http.MethodPut, "", `{"unheard_of": true, `+s.kind.Examples[0][1:]), http.StatusBadRequest)
	s.delete("", http.StatusOK)
	s.delete("", http.StatusNotFound)
	s.expectETag("after its deletion", "")
}

func (s subject) changesOnlyUnderItsCondition() {
	s.put(0, "?if_match=*", http.StatusPreconditionFailed)
	s.put(0, "?if_none_match=*", http.StatusOK)
	first := s.etag()
	s.put(1, "?if_none_match=*", http.StatusPreconditionFailed)
	s.put(0, "?if_match="+first, http.StatusOK)
	s.expectETag("after the same settings again", first)

	s.put(1, "?if_match="+first, http.StatusOK)
	second := s.etag()
	s.put(0, "?if_match="+first, http.StatusPreconditionFailed)
	s.delete("?if_match="+first, http.StatusPreconditionFailed)
	s.expectETag("after refused changes", second)
	s.delete("?if_match="+second, http.StatusOK)
}

func (s subject) changesAtEveryNodeAtOnce() {
	s.put(0, "", http.StatusOK)
	for _, change := range []func() nodetest.Answer{
		func() nodetest.Answer { return s.put(1, "", http.StatusOK) },
		func() nodetest.Answer { return s.delete("", http.StatusOK) },
	} {
		before := s.etag()
		if confirmed := change().Header.Get("X-Jeton-Confirmed"); !strings.HasSuffix(confirmed, "/3") {
			s.t.Errorf("the change did not wait for the members: X-Jeton-Confirmed is %q", confirmed)
		}
		for _, n := range s.cluster.Nodes {
			if s.storedAt(n).ETag == before {
				s.t.Errorf("%s still has the previous record", n.URL())
			}
		}
	}
}

// isJudgedAlikeInADryRun lets each caller rehearse a change, and then make it.
func (s subject) isJudgedAlikeInADryRun() {
	for _, caller := range []struct {
		name    string
		as      []nodetest.Option
		allowed bool
	}{
		{"another team", []nodetest.Option{s.teams["strangers"]}, false},
		{"the owners", []nodetest.Option{s.teams["owners"]}, s.kind.Teams},
		{"an administrator", nil, true},
	} {
		s.put(0, "", http.StatusOK)
		if visible := s.storedAt(s.cluster.Nodes[0], caller.as...).ETag != ""; visible != caller.allowed {
			s.t.Errorf("%s sees the record: %v", caller.name, visible)
		}
		bodies := []string{`{"unheard_of": true}`, s.kind.Examples[1]}
		if s.kind.Prunable() { // files never delete the others, so their deletion has no dry run
			bodies = append(bodies, "")
		}
		for i, body := range bodies {
			before, objection := s.etag(), s.rehearse(body, caller.as)
			s.expectETag("after a dry run", before)
			method := http.MethodPut
			if body == "" {
				method = http.MethodDelete
			}
			real := s.send(method, "", body, caller.as...)
			if want := caller.allowed && i > 0; (objection == "") != want || (real.Status == http.StatusOK) != want || (s.etag() != before) != want {
				s.t.Errorf("%s, %s %s: the dry run says %q, and the real run %d %s", caller.name, method, body, objection, real.Status, real.Body)
			}
		}
	}
}

// rehearse returns why a change would be refused, or "". Without a body it is a deletion.
func (s subject) rehearse(body string, as []nodetest.Option) string {
	s.t.Helper()
	request, _ := json.Marshal(map[string][]response.Record{"changes": {{Kind: response.RecordKind(s.kind.Name), Name: s.name.String(), Body: json.RawMessage(body)}}})
	var checked response.CheckedChanges
	got := s.expect("a dry run", s.cluster.Nodes[0].Do(http.MethodPost, "/_jeton/config/_check", string(request), as...), http.StatusOK)
	story.Decode(s.t, got.Body, &checked)
	return checked.Changes[0].Error + checked.Changes[0].Denied
}

func (s subject) survivesExportAndApply() {
	file := filepath.Join(s.t.TempDir(), "exported.yml")
	for example := range s.kind.Examples {
		s.put(example, "", http.StatusOK)
		exported := s.etag()
		if err := os.WriteFile(file, []byte(s.admin.Must("export")), 0o600); err != nil {
			s.t.Fatal(err)
		}
		s.admin.Must("apply", "--check", "-f", file)

		s.put(1-example, "", http.StatusOK)
		s.admin.Must("apply", "--yes", "-f", file)
		if !strings.Contains(s.kind.Examples[1-example], `"enabled": false`) { // an export enables nothing
			s.expectETag("after apply has changed it back", exported)
		}
		s.delete("", http.StatusOK)
		s.admin.Must("apply", "-f", file)
		s.expectETag("after apply has created it again", exported)
	}
}

func (s subject) survivesARestore() {
	s.put(1, "", http.StatusOK)
	saved, file := s.etag(), filepath.Join(s.t.TempDir(), "backup")
	s.admin.Must("backup", "save", file)
	s.delete("", http.StatusOK)

	if s.kind != resource.Accounts { // an account returns, without its credentials
		s.admin.Must("backup", "restore", "--yes", file)
		s.expectETag("after a restore, which undoes no deletion", "")
	}
	s.admin.Must("backup", "restore", "--yes", file, "--bring-back")
	s.expectETag("after it was brought back", saved)
}

func (s subject) wasAudited() {
	s.cluster.Eventually("the changes are in the audit log", func() error {
		events := s.admin.Must("audit", "--limit", "1000")
		for _, verb := range []string{"put", "delete"} {
			if !strings.Contains(events, s.kind.Operation(verb)) {
				return os.ErrNotExist
			}
		}
		return nil
	})
}

func TestATeamGrantsOnlyItsRolesThroughANewKind(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		shipped, passes := resource.Kinds, stickerKind("door_pass", "/_jeton/door_pass/:namespace/:name")
		t.Cleanup(func() { resource.Kinds = shipped })
		passes.Teams, passes.Fields[2].GrantsRoles = true, true
		resource.Kinds = append(slices.Clip(shipped), passes)

		c := nodetest.Start(t, 1)
		admin := commandtest.OperatorAt(t, c.Nodes[0])
		admin.Must("role", "create", "owners", "--manage", "shop/*", "--may-grant", "read")
		admin.Must("account", "create", "teams/shop", "--role", "owners")
		team := nodetest.Bearer(admin.Value("token", "create", "teams/shop/ci"))

		s := subject{t: t, cluster: c, kind: passes, name: resource.Name{"shop", "front"}}
		s.expect("a role of the delegation", s.send(http.MethodPut, "", `{"tags": ["read"]}`, team), http.StatusOK)
		s.expect("another role", s.send(http.MethodPut, "", `{"tags": ["read", "superuser"]}`, team), http.StatusForbidden)
		if shown := admin.Must("door-pass", "show", "shop/front"); !strings.Contains(shown, "read") || strings.Contains(shown, "superuser") {
			t.Errorf("the pass is:\n%s", shown)
		}
	})
}
