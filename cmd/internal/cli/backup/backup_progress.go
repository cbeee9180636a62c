package backup

import (
	"fmt"
	"io"
	"sync"
)

// progress shows how much of a backup was sent, from the first MiB on. A node that knows the size stages the records
// as they arrive, so the upload takes most of a restore's time.
type progress struct {
	io.ReadCloser
	size int64 // 0 if it is unknown

	mu       sync.Mutex // the HTTP transport may still read after a refusal
	terminal io.Writer
	sent     int64
}

func (p *progress) Read(b []byte) (int, error) {
	n, err := p.ReadCloser.Read(b)
	p.mu.Lock()
	defer p.mu.Unlock()
	shown := p.sent >> 20
	if p.sent += int64(n); p.sent>>20 > shown {
		total := ""
		if p.size > 0 {
			total = fmt.Sprintf(" of %d", p.size>>20)
		}
		fmt.Fprintf(p.terminal, "\rsending the backup: %d%s MiB", p.sent>>20, total)
	}
	if err != nil {
		p.endLine("; waiting for the cluster") // before the response, whose warnings need their own lines
	}
	return n, err
}

func (p *progress) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endLine("")
	return p.ReadCloser.Close()
}

func (p *progress) endLine(suffix string) {
	if p.sent>>20 > 0 {
		fmt.Fprintln(p.terminal, suffix)
	}
	p.terminal = io.Discard
}
