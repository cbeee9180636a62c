//go:build linux

package mishaps

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// lossWarning matches what a command says if revoked tokens may have returned.
var lossWarning = regexp.MustCompile(`valid\s+again|Repeat every revocation`)

// followRunbook makes the choices of docs/operate/damage.md and docs/operate/recovery.md. cmd/integration/processes
// types the commands for a lost majority.
func (c *cluster) followRunbook() error {
	_ = c.saveBackup() // if a node still serves
	hasMajority := len(c.serving()) > len(c.nodes)/2
	if gaveUp := c.giveUpVolumes(); gaveUp && hasMajority {
		c.note("rmdir raft")
		return c.await(c.healthy)
	}
	if hasMajority {
		c.note("replace")
		return c.replaceAllBut(c.nodes[1:]...) // a fault of one node strikes the first
	}
	stop(c.nodes...)
	if best := c.bestSurvivor(); best != nil {
		return c.recoverFrom(best)
	}
	return c.restoreBackup()
}

func (c *cluster) saveBackup() error {
	file, err := filepath.Join(c.t.TempDir(), "backup"), errors.New("no node serves")
	for _, n := range c.serving() {
		if _, err = n.jeton("backup", "save", file); err == nil {
			c.backup = file
			break
		}
	}
	return err
}

// giveUpVolumes deletes the empty directory raft of each node that waits for its volume, and reports whether there was any.
func (c *cluster) giveUpVolumes() (found bool) {
	for _, n := range c.logging("the volume may come back") {
		if os.Remove(n.path("data/raft")) == nil {
			n.start()
			found = true
		}
	}
	return found
}

// bestSurvivor returns the node with the newest data. It returns nil if there is none, or if the backup is newer.
func (c *cluster) bestSurvivor() (best *node) {
	var backup struct {
		UUID  string `json:"cluster_uuid"`
		Index uint64
	}
	must(c.t, json.Unmarshal([]byte(c.nodes[0].mustRun("backup", "inspect", c.backup, "-o", "json")), &backup))
	type position struct {
		UUID  string `json:"cluster_uuid"` // an emptied node may have created a second cluster
		Term  uint64 `json:"last_term"`
		Index uint64 `json:"last_index"`
	}
	var newest position
	for _, n := range c.nodes {
		o, err := n.jeton("node", "recover", "--config", "config", "-o", "json")
		if err != nil {
			c.t.Log(err)
			continue
		}
		var dryRun struct{ Survivor position }
		must(c.t, json.Unmarshal([]byte(o.Stdout), &dryRun))
		if p := dryRun.Survivor; p.UUID == backup.UUID && cmp.Or(cmp.Compare(p.Term, newest.Term), cmp.Compare(p.Index, newest.Index)) > 0 {
			best, newest = n, p
		}
	}
	if backup.Index > newest.Index {
		return nil
	}
	return best
}

// recoverFrom makes a new cluster from one of the stopped nodes.
func (c *cluster) recoverFrom(n *node) error {
	c.note("recover")
	o, err := n.jeton("node", "recover", "--config", "config", "--confirm")
	if err != nil {
		return err
	}
	c.warned = lossWarning.MatchString(o.Stderr)
	n.start()
	if err := c.await(n.ready); err != nil {
		return err
	}
	if err := c.replaceAllBut(n); err != nil {
		return err
	}
	return c.repeatRevocations()
}

func (c *cluster) replaceAllBut(kept ...*node) error {
	others := slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return slices.Contains(kept, n) })
	stop(others...)
	empty(others...)
	start(others...)
	return c.await(c.healthy)
}

// restoreBackup makes a new cluster of the stopped nodes.
func (c *cluster) restoreBackup() error {
	c.note("restore")
	empty(c.nodes...)
	if err := (&cluster{t: c.t, nodes: c.nodes}).form(); err != nil {
		return err
	}
	restore := []string{"backup", "restore", c.backup}
	if strings.Contains(c.nodes[0].prints("backup", "restore", "--help"), "--yes") { // the baseline may lack the flag
		restore = append(restore, "--yes") // the restore deletes what the check of the new cluster has written
	}
	o, err := c.nodes[0].jeton(restore...)
	if err != nil {
		return err
	}
	c.warned = lossWarning.MatchString(o.Stdout + o.Stderr)
	if err := c.await(c.healthy); err != nil {
		return err
	}
	return c.repeatRevocations()
}

// repeatRevocations acts on the warning, which then excuses no further wrong answer.
func (c *cluster) repeatRevocations() error {
	for name := range c.revoked {
		_ = c.nodes[0].send(http.MethodDelete, tokenPath(name)) // it fails if the revocation was not lost
	}
	delete(c.valid, recentToken)
	c.warned = false
	return c.await(c.healthy)
}

func empty(nodes ...*node) {
	for _, n := range nodes {
		_ = exec.Command("find", n.path("data"), "-mindepth", "1", "!", "-name", "lost+found", "-delete").Run() // a mount point stays
	}
}
