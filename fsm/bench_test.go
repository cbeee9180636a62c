package fsm

import (
	"bytes"
	"fmt"
	"io"
	"testing"
)

var sizes = []int{0, 100_000}

// withTokens returns a machine that has n tokens.
func withTokens(b *testing.B, n int) *story {
	s := newStory(b)
	for i := range n {
		s.mustDo(&CreateServiceToken{Token: token(fleet, tokenName(i))})
	}
	return s
}

func tokenName(i int) string { return fmt.Sprintf("token-%08d", i) }

func BenchmarkApplyCreateServiceToken(b *testing.B) {
	for _, n := range sizes {
		b.Run(fmt.Sprintf("tokens=%d", n), func(b *testing.B) {
			s := withTokens(b, n)
			// The machine is reset after each thousand, so that the number of tokens
			// stays the same.
			var entries [][]byte
			for i := range 1000 {
				create := &CreateServiceToken{Token: token(fleet, "new-"+tokenName(i))}
				entries = append(entries, encode(b, Proposal{ID: fmt.Sprint("c", i), Seen: uint64(n + i), Command: create}))
			}
			base := s.snapshot()
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if i%len(entries) == 0 {
					b.StopTimer()
					s.memory = newMemory()
					s.current.Store(base.state)
					b.StartTimer()
				}
				if err := s.Apply(s.Index()+1, entries[i%len(entries)]); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// A batch is as many creates as share a record of the log.
func BenchmarkApplyBatch(b *testing.B) {
	s := withTokens(b, 100_000)
	base, entries := s.Current(), make([][]byte, 20)
	for i := range entries {
		create := &CreateServiceToken{Token: token(fleet, "new-"+tokenName(i))}
		entries[i] = encode(b, Proposal{ID: fmt.Sprint("c", i), Seen: s.Index(), Command: create})
	}
	b.ReportAllocs()
	for b.Loop() {
		s.memory = &memory{outcomes: make(map[string]Outcome, len(entries))}
		s.current.Store(base)
		if err := s.Apply(s.Index()+1, entries...); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkServiceToken(b *testing.B) {
	for _, n := range []int{1, 100_000} {
		b.Run(fmt.Sprintf("tokens=%d", n), func(b *testing.B) {
			m := withTokens(b, n)
			name := tokenName(n / 2)
			b.ReportAllocs()
			for b.Loop() {
				if _, found := m.Current().ServiceToken(fleet, name); !found {
					b.Fatal("not found")
				}
			}
		})
	}
}

func BenchmarkFingerprint(b *testing.B) {
	m := withTokens(b, 100_000)
	for b.Loop() {
		m.Fingerprint()
	}
}

func BenchmarkRestore(b *testing.B) {
	data := saved(b, withTokens(b, 100_000).Machine)
	b.ReportAllocs()
	for b.Loop() {
		if err := New().Restore(bytes.NewReader(data)); err != nil {
			b.Fatal(err)
		}
	}
}

// The largest change that one entry can make: all tokens of a realm.
func BenchmarkInvalidateOAuthTokens(b *testing.B) {
	s := newStory(b)
	for i := range 100_000 {
		s.mustDo(&CreateOAuthToken{Token: pair(tokenName(i), ann)})
	}
	invalidate := &InvalidateOAuthTokens{Realm: ann.Realm, By: "r1", Now: 1}
	for b.Loop() {
		next := *s.Current()
		invalidate.apply(&next)
	}
}

// BenchmarkCreate compares the two kinds of tokens that are created at high rates. A create is
// encoded, checked by the leader, and applied in a batch; a snapshot is per token.
func BenchmarkCreate(b *testing.B) {
	const (
		stored, batch = 20_000, 20
		now           = 1767225600000
		sum           = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"
	)
	details := []byte(`{"service_token":{"name":"token-00000001","type":"_service_account_index"},"secret":"` + sum[:32] + `"}`)
	accessToken := func(i int) Command {
		return &CreateOAuthToken{Token: OAuthToken{
			ID: fmt.Sprintf("%032x", i), Access: sum, Created: now, Expires: now + int64(i), Until: now + int64(i),
			Owner: Owner{worker, "_service_account", details}, Client: Client{worker, "_service_account"},
		}}
	}
	serviceToken := func(i int) Command {
		return &CreateServiceToken{Token: ServiceToken{
			Account: worker, Name: tokenName(i), ID: sum[:26], Hash: Sensitive("{SSHA256}" + sum[:56]), Created: now, Creator: Creator{"elastic", "reserved"},
		}}
	}
	for _, kind := range []struct {
		name   string
		create func(int) Command
	}{{"service token", serviceToken}, {"access token", accessToken}} {
		base := &State{level: Level}
		for i := range stored {
			kind.create(i).apply(base)
		}
		proposals, entries := make([]Proposal, batch), make([][]byte, batch)
		for i := range proposals {
			proposals[i] = Proposal{ID: fmt.Sprintf("%026d", i), Command: kind.create(stored + i)}
		}
		b.Run(kind.name+"/create", func(b *testing.B) {
			m := New()
			b.ReportAllocs()
			for n := 0; b.Loop(); n++ {
				i := n % batch
				if i == 0 {
					m.memory.order = m.memory.order[:0]
					clear(m.memory.outcomes)
					m.current.Store(base)
				}
				var err error
				if entries[i], err = Encode(proposals[i]); err == nil {
					err = m.Check(entries[i])
				}
				if err == nil && i == batch-1 {
					err = m.Apply(1, entries...)
				}
				if err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run(kind.name+"/snapshot", func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := (&snapshot{state: base}).WriteTo(io.Discard); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*stored), "ns/token")
		})
	}
}
