//go:build unix

package guards_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// backup saves a backup, and returns its file.
func (s *site) backup() string {
	s.Helper()
	file := filepath.Join(s.TempDir(), "backup")
	s.Must("backup", "save", file)
	return file
}

// loseCluster replaces the cluster with an empty cluster. No running guard trusts the new CA.
func (s *site) loseCluster() {
	for _, n := range s.cluster.Running() {
		n.Drop()
	}
	s.cluster = nodetest.StartWith(s.T, 1, nodetest.Options{Settings: []string{story.TokenServiceOn, "xpack.security.http.ssl.enabled=true"}})
	s.replace(s.caFile, string(s.cluster.CACert()))
}

func (s *site) wantAdmitted(guard *process, token string) {
	s.Helper()
	req, _ := http.NewRequestWithContext(s.Context(), http.MethodGet, guard.url, nil) // the URL is valid
	req.Header.Set("Authorization", "Bearer "+token)
	resp, err := testkit.Client(s.T).Do(req)
	if err != nil {
		s.Fatal(err)
	}
	if resp.Body.Close(); resp.StatusCode != http.StatusOK {
		s.Fatalf("the guard responds with %s", resp.Status)
	}
}

func TestRevocationsWarnAfterEveryRestoreOfALostClustersBackup(t *testing.T) {
	const forget = "forget"
	for name, steps := range map[string][]string{
		"a backup without services":         {"early"},
		"a later backup with --bring-back":  {"early", "late --bring-back"},
		"a late backup, then an early one":  {"late", "early --bring-back"},
		"a declaration between two backups": {"late", forget, "late --bring-back"},
	} {
		t.Run(name, func(t *testing.T) {
			tell(t, 1, func(s *site) {
				token := strings.TrimSpace(s.Jeton("token", "create", "shop/web/leaked").Stdout)
				backups := map[string]string{"early": s.backup()}
				s.service("shop/orders", "--outage", "1h")
				g := s.guard("shop/orders")
				s.wantAdmitted(g, token)
				backups["late"] = s.backup()
				s.loseCluster()

				for _, step := range steps {
					if step == forget {
						s.Must("fleet", "forget", "previous-cluster")
						continue
					}
					args := strings.Fields(step)
					s.Must(append([]string{"backup", "restore", "--yes", backups[args[0]]}, args[1:]...)...)
				}
				revoked := s.Printed(0, "token", "revoke", "shop/web", "leaked")
				s.wantAdmitted(g, token)
				testkit.WantIn(s.T, revoked, "warning:", "a previous cluster")

				s.Must("fleet", "forget", "previous-cluster")
				s.Must("backup", "restore", "--yes", s.backup())
				s.wantNoWarning()
			})
		})
	}
}
