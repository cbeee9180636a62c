//go:build linux

package gray

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"jeton/client"
	"jeton/internal/testing/disktest"
	"jeton/internal/testing/testkit"
)

const batchSize = 1000

// If the entries of a failed commit stayed in the file without Raft's knowledge, A's log would end in an old term
// after its restart. A would then vote for C, which lacks the revocation.
func revocationOutlastsFailedCommit(t *testing.T, program string) {
	const jumboFrame = 9000
	cl := formCluster(t, program, row{mtu: jumboFrame})
	cl.waitUntilGreen()
	leaked, batch := cl.createToken("leaked"), cl.importTokens(batchSize)

	// A's commit of a large batch fails after taking effect, and A is partitioned. A leader sends entries while it
	// writes them, so its link already drops full packets. The client gives up, or A would pass the batch on to B.
	a, others := cl.leaderAmong(cl.nodes...)
	a.link.maxSent.Store(jumboFrame - 1000)
	failed, noteFailure := context.WithCancel(t.Context())
	defer noteFailure()
	a.failCommitOfBatch(func() {
		a.link.partitioned.Store(true)
		noteFailure()
	})
	admin := cl.client(a)
	testkit.Eventually(t, "the commit to fail", func() error {
		ctx, cancel := context.WithTimeout(failed, attempt)
		defer cancel()
		if _, err := admin.RevokeTokens(ctx, batch); failed.Err() == nil {
			return errors.Join(errors.New("the batch has ended without the fault"), err)
		}
		return nil
	})

	// B leads, and A returns. C is stopped, and a token is revoked.
	cl.leaderAmong(others...)
	a.link.maxSent.Store(jumboFrame)
	a.link.partitioned.Store(false)
	cl.waitUntilGreen()
	b, others := cl.leaderAmong(others...)
	c := others[0]
	c.Kill()
	cl.revoke(b, leaked, soon())

	// A and B are killed. A and C start, and then B.
	a.Kill()
	b.Kill()
	a.start()
	c.start()
	cl.leaderAmong(a, c)
	b.start()
	cl.waitUntilGreen()
	cl.wantRefused(leaked, a, b, c)
}

// importTokens creates tokens, and returns their full names.
func (c *cluster) importTokens(count int) (names []string) {
	const account = "shop/web" // a built-in account takes no imports
	keys := make([]client.ImportKey, count)
	for i := range keys {
		keys[i] = client.ImportKey{Account: account, Name: fmt.Sprint("imported", i), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(rand.Text())))}
		names = append(names, account+"/"+keys[i].Name)
	}
	admin := c.client(c.nodes...)
	testkit.Eventually(c.t, "an account", func() error {
		_, err := admin.PutAccount(testkit.Within(c.t, attempt), client.Account{Name: account})
		return err
	})
	for some := range slices.Chunk(keys, 500) {
		testkit.Eventually(c.t, "an import", func() error {
			result, err := admin.ImportKeys(testkit.Within(c.t, attempt), client.ImportRequest{Keys: some})
			if len(result.Problems) > 0 {
				c.t.Fatalf("the import is refused: %+v", result.Problems[0])
			}
			return err
		})
	}
	return names
}

// failCommitOfBatch fails the last fdatasync of the commit that stores the middle of a batch of revocations, once.
// That call follows the write to the journal, or of bbolt's meta page. It calls failing just before the node sees the error.
func (n *node) failCommitOfBatch(failing func()) {
	var syncs atomic.Int32 // since the file has had the batch
	n.disk.fault.Store(new(func(call disktest.Call) unix.Errno {
		last := map[string]int32{"raft.journal": 1, "raft.db": 2}[filepath.Base(call.Path)]
		if call.Op != disktest.Fdatasync || last == 0 {
			return 0
		}
		file, _ := os.ReadFile(call.Path) // the test notices if the fault never happens
		if bytes.Count(file, []byte("delete_service_token")) < batchSize/2 || syncs.Add(1) != last {
			return 0
		}
		n.disk.fault.Store(nil)
		failing()
		return unix.EIO
	}))
}
