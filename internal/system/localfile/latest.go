package localfile

import (
	"context"
	"log/slog"
	"sync/atomic"

	"jeton/internal/system/machine"
)

// Latest has what was last parsed from a file that is followed.
type Latest[T any] struct {
	current  atomic.Pointer[T]
	invalid  atomic.Pointer[InvalidLines]
	follower *Follower
}

// FollowParsed is FollowGrants for a file that stands for one value, which is at first the zero value. A
// parsed value replaces it unless they are equal, and loaded is called after that.
func FollowParsed[T any](on machine.Machine, path string, log *slog.Logger, parse func(data []byte) (*T, InvalidLines), equal func(a, b *T) bool, loaded func(*T)) *Latest[T] {
	l := &Latest[T]{}
	l.current.Store(new(T))
	l.follower = FollowGrants(on, path, log, func(data []byte) {
		value, invalid := parse(data)
		l.invalid.Store(&invalid)
		if !equal(value, l.Current()) {
			l.current.Store(value)
			loaded(value)
		}
	})
	return l
}

// Current returns the current value, never nil.
func (l *Latest[T]) Current() *T { return l.current.Load() }

func (l *Latest[T]) followedBy() *Follower { return l.follower }

// CatchUp calls Follower.CatchUp for a Latest, or for a type that embeds a Latest. CatchUp is not a method,
// because packages outside of internal export the methods of Latest.
func CatchUp(ctx context.Context, latest interface{ followedBy() *Follower }) {
	latest.followedBy().CatchUp(ctx)
}

// Invalid returns the invalid lines of the content that was last read.
func (l *Latest[T]) Invalid() InvalidLines { return *l.invalid.Load() }

// Unreadable reports whether the last read of the file failed.
func (l *Latest[T]) Unreadable() bool { return l.follower.Unreadable() }

// Close stops reloading. Current remains usable.
func (l *Latest[T]) Close() { l.follower.Close() }
