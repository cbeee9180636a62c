package ops

import (
	"fmt"
	"io"
	"os"

	"jeton/internal/capacity"
	"jeton/ops/backup"
)

// upload is a backup that is arriving.
type upload struct {
	from  io.Reader
	read  int64 // bytes so far
	size  int64 // 0 while it is unknown
	spool *os.File
	disk  *capacity.DiskReserve // which the spool must leave alone
}

// Read implements io.Reader.
func (u *upload) Read(p []byte) (int, error) {
	n, err := u.from.Read(p)
	u.read += int64(n)
	return n, err
}

// measure finds out the size of a chunked or compressed backup by copying the rest of it to
// a file in dir. That takes seconds, whereas staging it on every member takes minutes.
func (u *upload) measure(dir string) (err error) {
	if u.size > 0 {
		return nil
	}
	if u.spool, err = os.CreateTemp(dir, ".restore-*.tmp"); err != nil {
		return fmt.Errorf("cannot buffer the backup: %w", err)
	}
	_ = os.Remove(u.spool.Name()) // so that a crash leaves no hashes behind
	rest, err := io.Copy(u.disk.Writer(capacity.ForBulkFiles, dir, u.spool), io.LimitReader(u.from, backup.MaxSize+1-u.read))
	if err != nil {
		return fmt.Errorf("cannot buffer the backup: %w", err)
	}
	u.from, u.size = io.NewSectionReader(u.spool, 0, rest), u.read+rest
	return backup.CheckSize(u.size)
}

func (u *upload) close() {
	if u.spool != nil {
		_ = u.spool.Close()
		_ = os.Remove(u.spool.Name()) // Windows does not remove an open file
	}
}
