package files_test

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

const minJoinSecret = 32

func joinSecretIn(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSuffix(string(data), "\n")
}

func TestAJoinSecretIsCreatedOnceAndNotPrinted(t *testing.T) {
	path := filepath.Join(t.TempDir(), "join_secret")
	commandtest.Jeton(t, nil, "", "join-secret", path).Expect(t, exit.OK, "", "")
	made := joinSecretIn(t, path)
	if len(made) < minJoinSecret || strings.ContainsAny(made, " \r\n") {
		t.Errorf("the secret has %d characters", len(made))
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm()&0o007 != 0 {
		t.Errorf("strangers can read it: %v %v", info.Mode(), err)
	}
	commandtest.Jeton(t, nil, "", "join-secret", path).Expect(t, exit.OK, "", "which was kept; to replace it, add --replace")
	if joinSecretIn(t, path) != made {
		t.Error("the second start has another secret")
	}
}

func TestAStolenOrWeakJoinSecretIsReplacedOnRequest(t *testing.T) {
	for _, previous := range []string{strings.Repeat("s", minJoinSecret), "changeme"} {
		path := testkit.TempFile(t, previous)
		if err := os.Chmod(path, 0o640); err != nil {
			t.Fatal(err)
		}
		commandtest.Jeton(t, nil, "", "join-secret", path, "--replace").Expect(t, exit.OK, "", "")
		if made := joinSecretIn(t, path); made == previous || len(made) < minJoinSecret {
			t.Errorf("%s was not replaced", previous)
		}
		if info, err := os.Stat(path); err != nil || info.Mode() != 0o640 {
			t.Errorf("the node may be unable to read it: %v, %v", info, err)
		}
	}
}

// The services of a Docker Compose project may start at the same time.
func TestConcurrentJoinSecretCommandsAgree(t *testing.T) {
	path := filepath.Join(t.TempDir(), "join_secret")
	var seen [8]string
	var all sync.WaitGroup
	for i := range seen {
		all.Go(func() {
			if got := commandtest.Jeton(t, nil, "", "join-secret", path); got.Code != exit.OK {
				t.Errorf("%+v", got)
			}
			data, _ := os.ReadFile(path)
			seen[i] = string(data)
		})
	}
	all.Wait()
	for i, s := range seen {
		if s == "" || s != seen[0] {
			t.Fatalf("the maker %d saw another secret than the first", i)
		}
	}
}

func TestATooShortJoinSecretIsReportedAndKept(t *testing.T) {
	path := filepath.Join(t.TempDir(), "join_secret")
	if err := os.WriteFile(path, []byte("changeme\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := commandtest.Jeton(t, nil, "", "join-secret", path)
	got.Expect(t, exit.Failed, "", "already exists with 8 characters, but a join secret needs at least 32: add --replace")
	if strings.Contains(got.Stderr, "changeme") || joinSecretIn(t, path) != "changeme" {
		t.Errorf("the secret was shown or changed: %s", got.Stderr)
	}
	commandtest.Jeton(t, nil, "", "join-secret").Expect(t, exit.Usage, "", "arg")
	commandtest.Jeton(t, nil, "", "join-secret", filepath.Join(t.TempDir(), "none", "join_secret")).Expect(t, exit.Failed, "", "does not exist, create it first")
}

func TestAJoinSecretThatIsTooLongForANodeIsReported(t *testing.T) {
	path := testkit.TempFile(t, strings.Repeat("s", 5000))
	commandtest.Jeton(t, nil, "", "join-secret", path).Expect(t, exit.Failed, "", "already exists with 5000 bytes, but a join secret may have at most 4096")
}

func TestAJoinSecretCanBeInTheCurrentDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	commandtest.Jeton(t, nil, "", "join-secret", "js").Expect(t, exit.OK, "", "")
	if len(joinSecretIn(t, "js")) < minJoinSecret {
		t.Error("no secret was made")
	}
}

func TestAJoinSecretIsAcceptedHoweverItIsSaved(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	for _, save := range testkit.WaysToSave() {
		testkit.WriteFile(t, secret, save(strings.Repeat("s", minJoinSecret)+"\n"))
		commandtest.Jeton(t, nil, "", "join-secret", secret).Expect(t, exit.OK, "", "was kept")
	}
}
