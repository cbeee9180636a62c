package scale_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
)

const (
	saveBackup    = "backup save all.backup --force"
	tryRestore    = "backup restore all.backup --dry-run"
	restoreBackup = "backup restore all.backup --yes"
	importKeys    = "token import bulk.csv --revive"
	deleteAccount = "account delete bulk/keys --force"
)

// bulkRows write or read most of a cluster. They are too slow for the ordinary tests, and they run last because they
// leave records behind.
var bulkRows = []row{
	{saveBackup, bulk, ""},
	{tryRestore, bulk, "no differences"},
	{restoreBackup, bulk, "no differences"},
	{importKeys, bulk, " imported, 0 unchanged, 0 skipped"},
	{deleteAccount, bulk, ""},
}

// prepare creates what one run of a bulk row needs.
func (s *subject) prepare(b *testing.B, r row) {
	switch r.line {
	case tryRestore, restoreBackup:
		s.command(b, saveBackup)
	case importKeys:
		s.emptyBulkAccount(b)
	case deleteAccount:
		s.emptyBulkAccount(b)
		s.command(b, importKeys)
	default:
		return
	}
	s.waitIdle(b)
}

// emptyBulkAccount leaves the account bulk/keys without tokens, and writes a file with half as many keys as the
// cluster has tokens.
func (s *subject) emptyBulkAccount(b *testing.B) {
	file := []byte("account,name,sha256\n")
	for i := range s.records.tokens / 2 {
		file = fmt.Appendf(file, "bulk/keys,key-%06d,%x\n", i, sha256.Sum256(fmt.Appendln(nil, "bulk", i)))
	}
	must(b, os.WriteFile(filepath.Join(s.dir, "bulk.csv"), file, 0o600))
	create := change{"/_security/service/bulk/keys", `{"roles":[]}`}
	must(b, s.send("elastic", http.MethodPut, create))
	s.command(b, deleteAccount)
	must(b, s.send("elastic", http.MethodPut, create))
}
