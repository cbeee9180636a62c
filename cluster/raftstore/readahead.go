package raftstore

import "io"

// aheadWindow is how many bytes a start reads from the disk at a time.
const aheadWindow = 512 << 10

// readAhead replaces the kernel's readahead, which dropFromCache turns off. Without it, a start would wait for the
// disk at every page of the log. Unlike the kernel's, a window that fails costs no intact page, because every page
// is then read by itself.
type readAhead struct {
	file    io.ReaderAt
	fetched map[int64]bool // by the offset of a window
	buffer  []byte
}

func withReadAhead(file io.ReaderAt) io.ReaderAt {
	return readAhead{file, map[int64]bool{}, make([]byte, aheadWindow)}
}

// ReadAt implements io.ReaderAt.
func (r readAhead) ReadAt(p []byte, offset int64) (int, error) {
	if window := offset - offset%aheadWindow; !r.fetched[window] {
		r.fetched[window] = true
		_, _ = r.file.ReadAt(r.buffer, window) // it only fills the page cache
	}
	return r.file.ReadAt(p, offset)
}
