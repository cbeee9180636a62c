package integrity

import (
	"context"
	"time"
)

// Pacer is an io.Writer that discards its input at a limited rate. Work in the background writes the bytes
// that it has processed to a Pacer, so that requests get most of the processor and the disk.
type Pacer struct {
	ctx  context.Context
	rate int
	owed time.Duration
}

// NewPacer returns a Pacer for a rate in bytes per second; 0 is no limit. Its writes fail once ctx has ended.
func NewPacer(ctx context.Context, rate int) *Pacer { return &Pacer{ctx: ctx, rate: rate} }

// Write implements io.Writer.
func (p *Pacer) Write(data []byte) (int, error) {
	if p.rate > 0 {
		p.owed += time.Duration(len(data)) * time.Second / time.Duration(p.rate)
	}
	if p.owed >= time.Millisecond { // shorter sleeps would last longer than they should
		select {
		case <-time.After(p.owed):
		case <-p.ctx.Done():
		}
		p.owed = 0
	}
	return len(data), p.ctx.Err()
}
