package processes_test

import (
	"errors"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// These stories recover with an encrypted backup, and type the commands of docs/operate/backup.md.

// The survivor has missed a revocation, which only the backup has.
func TestALostMajorityIsReplacedFromANewerBackup(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	o := newOutage(t)
	o.form()
	o.addFileUser()
	survivor, keeper := o.servers[0], o.servers[1]
	ca := o.must(survivor, "jeton ca cert")
	survivor.Terminate()
	o.revoke()
	o.saveBackup(keeper)
	o.lose(o.servers[1:])

	o.run(survivor, stopAndCopy)
	onDisk := o.run(survivor, showSurvivor)
	inspect := o.find("`(jeton backup inspect .*?)`", documented(t, "docs/operate/recovery.md", "Recover from a lost majority"))
	inBackup := o.must(keeper, strings.Replace(inspect, "FILE", "monday.backup", 1))
	testkit.WantIn(t, onDisk, o.find(`cluster uuid +(\S+)`, inBackup))
	diskIndex, _ := strconv.Atoi(lastPosition.FindStringSubmatch(onDisk)[2])
	if backupIndex, _ := strconv.Atoi(o.find(`log index +(\d+)`, inBackup)); backupIndex <= diskIndex {
		t.Fatalf("the procedure chooses the survivor:\n%s\n%s", onDisk, inBackup)
	}
	o.run(survivor, emptyNode)
	o.restoreIntoNewCluster(keeper, ca)
	o.cleanUp(survivor)

	o.wantHealthy()
}

func TestEveryNodeIsLostAndABackupReplacesThem(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	o := newOutage(t)
	o.form()
	o.addFileUser()
	keeper := o.servers[0]
	ca := o.must(keeper, "jeton ca cert")
	o.saveBackup(keeper)
	o.revoke()
	o.lose(o.servers)

	o.restoreIntoNewCluster(keeper, ca)
	o.must(keeper, "jeton token revoke shop/web/revoked") // it was revoked after the backup

	o.wantHealthy()
}

// lose kills the servers' nodes, and deletes their data.
func (o *outage) lose(servers []server) {
	o.t.Helper()
	for _, s := range servers {
		s.Kill()
	}
	for _, s := range servers {
		o.must(s, "rm -r /var/lib/jeton/*")
	}
}

// saveBackup leaves monday.backup and pass.txt on the server.
func (o *outage) saveBackup(s server) {
	o.t.Helper()
	testkit.WriteFile(o.t, filepath.Join(s.Dir, "pass.txt"), "a long passphrase\n")
	o.must(s, o.find(`\$ (jeton backup save .*)`, documented(o.t, "docs/operate/backup.md", "Save")))
	if strings.Contains(testkit.ReadFile(o.t, filepath.Join(s.Dir, "monday.backup")), "elastic") {
		o.t.Error("the manual saves an unencrypted backup")
	}
}

// restoreIntoNewCluster follows "Every node is lost", and waits until the new cluster has only the previous CA.
func (o *outage) restoreIntoNewCluster(keeper server, ca string) {
	o.t.Helper()
	o.formEmpty()
	o.must(keeper, "jeton settings set oauth.issuer=https://jeton.example")
	o.must(keeper, o.find(`\$ (jeton backup restore .*)`, documented(o.t, "docs/operate/backup.md", "Restore into a new cluster")))
	testkit.Eventually(o.t, "the previous CA", func() error {
		if result := o.shell(keeper, "jeton ca cert"); result.Stdout != ca {
			return errors.New(result.Text())
		}
		return nil
	})
}

// find returns the first group of the first match.
func (o *outage) find(expression, text string) string {
	o.t.Helper()
	found := regexp.MustCompile(expression).FindStringSubmatch(text)
	if found == nil {
		o.t.Fatalf("nothing matches %s in:\n%s", expression, text)
	}
	return found[1]
}
