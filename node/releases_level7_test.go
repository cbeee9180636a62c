package node_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/fsm"
	"jeton/model/token"
	"jeton/node/nodetest"
	"jeton/ops/backup"
)

// goldenLevel7 is what a release has stored of feature levels 5 to 7. Sessions, renewed tokens and
// outage rows have long expired, and a node may purge them at any moment. So the tests read them
// without a node, and ask a node only for what lasts.
type goldenLevel7 struct {
	// Records and Unsaved have lines of the release's snapshot. Backups leave out those of Unsaved.
	Records, Unsaved map[string]json.RawMessage
	Values           map[string]string
	Responses        map[string]json.RawMessage
}

// level7Of reports false for the releases before feature level 7.
func level7Of(t *testing.T, release string) (golden goldenLevel7, has bool) {
	t.Helper()
	if slices.Contains([]string{"ce82578", "dda1b1e", "4dc7338", "63ae083e"}, filepath.Base(release)) {
		return golden, false
	}
	golden = decoded[goldenLevel7](t, goldenFile(t, release, "level7.json"))
	if len(golden.Records) == 0 || len(golden.Unsaved) == 0 || len(golden.Values) == 0 || len(golden.Responses) == 0 {
		t.Fatalf("a part of level7.json is missing: %+v", golden)
	}
	return golden, true
}

// goldenShape lists the forms in which these tests read JSON.
type goldenShape interface {
	goldenLevel7 | goldenLevel12 | goldenLevel15 | goldenLevel17 | goldenPlan | lastingFields
}

func decoded[T goldenShape](t *testing.T, data []byte) (into T) {
	t.Helper()
	if err := json.Unmarshal(data, &into); err != nil {
		t.Fatalf("%v: %s", err, data)
	}
	return into
}

func TestTheGoldenDataDirectoriesKeepPeopleRenewalsAndOutages(t *testing.T) {
	forEachRelease(t, func(t *testing.T, release string) {
		golden, has := level7Of(t, release)
		if !has {
			return
		}
		// The first two have only a log, and the others a snapshot.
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
				wantGoldenValues(t, slices.Collect(m.Current().Restorables), golden.Values)
			})
		}
	})
}

// A backup stores who was given a credential apart from its record, and reading joins them again.
func TestTheGoldenBackupsKeepPeopleRenewalsAndRecipients(t *testing.T) {
	forEachRelease(t, func(t *testing.T, release string) {
		golden, has := level7Of(t, release)
		if !has {
			return
		}
		for _, file := range []string{"plain.backup", "sealed.backup"} {
			t.Run(file, func(t *testing.T) {
				records := readGoldenBackup(t, release, file)
				var lines []string
				for _, r := range records {
					line, err := json.Marshal(r)
					if err != nil {
						t.Fatal(err)
					}
					lines = append(lines, string(line))
				}
				wantGoldenLines(t, lines, golden.Records)
				wantGoldenValues(t, records, golden.Values)
			})
		}
	})
}

func readGoldenBackup(t *testing.T, release, file string) (records []fsm.Restorable) {
	t.Helper()
	reader, err := backup.NewReader(bytes.NewReader(goldenFile(t, release, file)))
	if err != nil {
		t.Fatal(err)
	}
	for {
		record, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return records
		}
		if err != nil {
			t.Fatal(err)
		}
		records = append(records, record)
	}
}

// wantGoldenLines checks that this build writes each record as the release did, so it has lost no field.
func wantGoldenLines(t *testing.T, lines []string, golden map[string]json.RawMessage) {
	t.Helper()
	for what, indented := range golden {
		var want bytes.Buffer
		if err := json.Compact(&want, indented); err != nil {
			t.Fatal(err)
		}
		if !slices.Contains(lines, want.String()) {
			t.Errorf("%s is missing or has changed; the release had %s", what, &want)
		}
	}
}

// wantGoldenValues checks that each value still finds its record, and matches a hash there.
func wantGoldenValues(t *testing.T, records []fsm.Restorable, values map[string]string) {
	t.Helper()
	for what, value := range values {
		if !slices.ContainsFunc(records, func(r fsm.Restorable) bool { return isValueOf(r, value) }) {
			t.Errorf("no record has the value of %s", what)
		}
	}
}

func isValueOf(r fsm.Restorable, value string) bool {
	if stored := r.OAuthToken; stored != nil {
		access, ok := token.ParseOAuth(token.SecretFrom(value))
		return ok && access.ID == stored.ID && token.VerifyOAuth(stored.Access.Reveal(), token.SecretFrom(value))
	}
	stored := r.ServiceToken
	bearer, ok := token.ParseBearer(value)
	if !ok || stored == nil || stored.Account != bearer.Namespace+"/"+bearer.Service || stored.Name != bearer.Name {
		return false
	}
	return token.VerifyText(stored.Hash.Reveal(), bearer.Secret) || stored.Previous != nil && token.VerifyText(stored.Previous.Hash.Reveal(), bearer.Secret)
}

// lastingFields has the fields of all golden responses that a later release must repeat. It may add
// others, and reword notes and warnings.
type lastingFields struct {
	People []struct {
		Username, Name, Issuer, Subject string
		Groups, Roles                   []string
		Mappings                        map[string][]string
		LastSignIn                      int64 `json:"last_sign_in"`
		Enabled, Deleted                bool
	}
	// The role mappings, by their names.
	Platform, Auditors, Disabled, Deleted *struct {
		Enabled         bool
		Roles           []string
		Rules, Metadata json.RawMessage
	}
	// A service.
	Outage, Challenge string
	TokenHeader       string `json:"token_header"`
	CORSPreflight     bool   `json:"cors_preflight"`
	// What a person leaves behind.
	Credentials []lastingCredential
}

type lastingCredential struct{ Kind, Name, Through string }

// wantGoldenPeople checks that people have the roles that their mappings gave them, that they leave
// the same credentials behind, and that a service has kept its outage time.
func wantGoldenPeople(t *testing.T, n *nodetest.Node, release string) {
	t.Helper()
	golden, _ := level7Of(t, release)
	for path, response := range golden.Responses {
		want := decoded[lastingFields](t, response)
		if reflect.ValueOf(want).IsZero() {
			t.Fatalf("lastingFields has no field of the response to %s", path)
		}
		a := n.Do(http.MethodGet, path, "")
		fields := decoded[lastingFields](t, []byte(a.Body))
		if filepath.Base(release) == "8e6a1936" { // it did not follow a credential to what was created with it
			fields.Credentials = slices.DeleteFunc(fields.Credentials, func(c lastingCredential) bool { return c.Through != "" })
		}
		// Encoding them again removes the indentation of the golden file.
		got, err1 := json.Marshal(fields)
		wanted, err2 := json.Marshal(want)
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		if a.Status != http.StatusOK || !bytes.Equal(got, wanted) {
			t.Errorf("%s: %d %s, want %s", path, a.Status, got, wanted)
		}
	}
}
