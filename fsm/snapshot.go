package fsm

import (
	"bufio"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
)

// A snapshot is text: a first line that names the format and its version, one JSON object
// a line for each record, and a last line with the SHA-256 of everything before it.
// `head` and `jq` can read it. Two snapshots have the same bytes exactly if their states
// are equal.
const (
	snapshotHeader = "jeton-snapshot 1\n"
	// maxLine bounds one record, in bytes. Every snapshot that was written must be
	// readable: a record contains text of at most three entries (a token, its secret and
	// the previous secret), and one byte of an entry can become six ("<" becomes
	// "\u003c").
	maxLine = 20 * MaxEntry
)

// line is one record of a snapshot; exactly one field is set.
type line struct {
	Meta      *meta      `json:"meta,omitempty"`
	Cluster   *Cluster   `json:"cluster,omitempty"`
	CA        *CA        `json:"ca,omitempty"`
	Member    *Member    `json:"member,omitempty"`
	Removed   *memberID  `json:"removed_member,omitempty"`
	JoinToken *JoinToken `json:"join_token,omitempty"`
	Restorable
	Settings   *Settings          `json:"settings,omitempty"`
	Level      int                `json:"level,omitempty"`
	Replica    *memberID          `json:"replica,omitempty"`
	Autopilot  *AutopilotSettings `json:"autopilot,omitempty"`
	CARotation *CARotation        `json:"ca_rotation,omitempty"`

	Calls           *storedCalls     `json:"calls,omitempty"`
	CallBatch       *CallBatch       `json:"call_batch,omitempty"`
	RestoredService *restoredService `json:"restored_service,omitempty"`

	Budget budgetSetting `json:"budget,omitzero"`

	OutageService *OutageService `json:"outage_service,omitempty"`
	OutageNode    *OutageNode    `json:"outage_node,omitempty"`
	OutageGuard   *OutageGuard   `json:"outage_guard,omitempty"`
	Withdrawal    *Withdrawal    `json:"withdrawal,omitempty"`

	Guarded *GuardedService `json:"guarded,omitempty"`

	Enrollment *EnrollmentString `json:"enrollment,omitempty"`

	Repair *Repair `json:"repair,omitempty"`
	Tenure *Tenure `json:"tenure,omitempty"`

	RootSecret *Sensitive `json:"root_secret,omitempty"`
	RootSalt   *rootSalt  `json:"root_salt,omitempty"`

	Restored *Restored   `json:"restored,omitempty"`
	Stage    *stageMeta  `json:"stage,omitempty"`
	Staged   *Restorable `json:"staged,omitempty"` // part of the Stage before it

	Outcome *Outcome `json:"outcome,omitempty"`
	SHA256  string   `json:"sha256,omitempty"`
}

type meta struct {
	Index   uint64 `json:"index"`
	Horizon uint64 `json:"horizon"`
}

type snapshot struct {
	state    *State
	outcomes []Outcome
	horizon  uint64
}

// WriteTo implements io.WriterTo.
func (s *snapshot) WriteTo(w io.Writer) (int64, error) { return s.writeLines(newLineWriter(w)) }

func (s *snapshot) writeLines(out *lineWriter) (int64, error) {
	state := s.state
	out.text(snapshotHeader)
	out.line(line{Meta: &meta{Index: state.index, Horizon: s.horizon}})
	out.line(line{Cluster: state.cluster})
	out.line(line{CA: state.ca})
	out.records(state, userKind)
	writeAll(out, state.members, func(r *Member) line { return line{Member: r} })
	writeAll(out, state.removed, func(r *memberID) line { return line{Removed: r} })
	writeAll(out, state.joinTokens, func(r *JoinToken) line { return line{JoinToken: r} })
	out.records(state, tokenKind)
	out.records(state, rightsKinds...)
	out.line(line{Restorable: Restorable{OAuthSince: state.oauthSince}})
	out.records(state, laterKinds...)
	out.line(line{Settings: state.settings})
	out.line(line{Restorable: Restorable{TokenSettings: state.tokenSettings}})
	out.line(line{Level: state.level})
	writeAll(out, state.replicas, func(r *memberID) line { return line{Replica: r} })
	out.line(line{Autopilot: state.autopilot})
	out.line(line{CARotation: state.rotation})
	writeAll(out, state.calls, func(r *CallRow) line { return line{Calls: r.stored()} })
	writeAll(out, state.callBatches, func(r *CallBatch) line { return line{CallBatch: r} })
	writeAll(out, state.restoredServices, func(r *restoredService) line { return line{RestoredService: r} })
	out.line(line{Budget: state.budget})
	writeAll(out, state.outages.services, func(r *OutageService) line { return line{OutageService: r} })
	writeAll(out, state.outages.nodes, func(r *OutageNode) line { return line{OutageNode: r} })
	writeAll(out, state.outages.guards, func(r *OutageGuard) line { return line{OutageGuard: r} })
	writeAll(out, state.outages.withdrawals, func(r *Withdrawal) line { return line{Withdrawal: r} })
	writeAll(out, state.guarded, func(r *GuardedService) line { return line{Guarded: r} })
	writeAll(out, state.enrollments, func(r *EnrollmentString) line { return line{Enrollment: r} })
	writeAll(out, state.repairs, func(r *Repair) line { return line{Repair: r} })
	writeAll(out, state.tenures, func(r *Tenure) line { return line{Tenure: r} })
	out.line(line{RootSecret: state.rootSecret})
	writeAll(out, state.rootSalts, func(r *rootSalt) line { return line{RootSalt: r} })
	out.line(line{Restored: state.restored})
	if state.stage != nil {
		out.line(line{Stage: &state.stage.stageMeta})
		for r := range state.stage.records.BorrowedRestorables {
			out.restorable(`{"staged":`, r, "}\n")
		}
	}
	for i := range s.outcomes {
		out.line(line{Outcome: &s.outcomes[i]})
	}
	return out.finish()
}

func writeAll[T keyed](out *lineWriter, t *tree[T], wrap func(T) line) {
	for r := range walk(t, "") {
		out.line(wrap(r))
	}
}

// lineWriter writes lines and computes their digest. After an error it does nothing.
type lineWriter struct {
	buf    *bufio.Writer
	digest hash.Hash
	short  []byte // reused
	n      int64
	err    error
}

func newLineWriter(w io.Writer) *lineWriter {
	return &lineWriter{buf: bufio.NewWriterSize(w, 64<<10), digest: sha256.New()}
}

func (w *lineWriter) text(s string) { w.bytes([]byte(s)) }

func (w *lineWriter) bytes(b []byte) {
	if w.err != nil {
		return
	}
	w.digest.Write(b)
	n, err := w.buf.Write(b)
	w.n, w.err = w.n+int64(n), err
}

// line skips an empty line.
func (w *lineWriter) line(record line) {
	if record == (line{}) {
		return
	}
	data, err := json.Marshal(record)
	if err != nil && w.err == nil {
		w.err = fmt.Errorf("snapshot: %w", err)
	}
	w.bytes(append(data, '\n'))
}

func (w *lineWriter) records(s *State, of ...kind) {
	for _, k := range of {
		k.each(s, func(r Restorable) bool {
			w.restorable("", r, "\n")
			return w.err == nil
		})
	}
}

// restorable writes a line that has the record between two strings.
func (w *lineWriter) restorable(before string, r Restorable, after string) {
	data, err := r.AppendJSON(append(w.short[:0], before...))
	if err != nil && w.err == nil {
		w.err = fmt.Errorf("snapshot: %w", err)
	}
	w.short = append(data, after...)
	w.bytes(w.short)
}

func (w *lineWriter) finish() (int64, error) {
	w.text(seal(w.digest))
	if w.err == nil {
		w.err = w.buf.Flush()
	}
	return w.n, w.err
}

// seal is the last line. It is compared as text, because JSON also accepts "Sha256" for
// "sha256", and a damaged file must not be accepted.
func seal(digest hash.Hash) string { return fmt.Sprintf("{\"sha256\":\"%x\"}\n", digest.Sum(nil)) }

// readSnapshot reads what WriteTo wrote. Its errors wrap ErrUnreadable or those of r.
func readSnapshot(r io.Reader) (*State, *memory, error) {
	state, memory := new(State), newMemory()
	in := bufio.NewReaderSize(r, 64<<10)
	digest := sha256.New()
	header := make([]byte, len(snapshotHeader))
	if _, err := io.ReadFull(in, header); err != nil {
		return nil, nil, readError(err)
	}
	if string(header) != snapshotHeader {
		return nil, nil, fmt.Errorf("%w: it does not begin with %q", errSnapshot, snapshotHeader)
	}
	digest.Write(header)
	var tokens []PackedToken
	var calls []*CallRow
	for {
		raw, err := readLine(in)
		if err != nil {
			return nil, nil, err
		}
		l, ok := scanLine(string(raw))
		if !ok {
			l = line{}
			if err := decodeStrict(raw, &l); err != nil {
				return nil, nil, fmt.Errorf("%w: %w", errSnapshot, err)
			}
		}
		if l.SHA256 != "" {
			state.tokens, state.calls = treeOf(tokens), treeOf(calls)
			state.recount()
			return state, memory, checkEnd(in, raw, digest)
		}
		digest.Write(raw)
		if l.ServiceToken != nil {
			tokens = append(tokens, pack(l.ServiceToken))
			state.indexImported(l.ServiceToken)
			continue
		}
		if l.Calls != nil {
			calls = append(calls, l.Calls.row(l.Calls.Service))
			continue
		}
		if err := l.into(state, memory); err != nil {
			return nil, nil, err
		}
	}
}

func checkEnd(in *bufio.Reader, last []byte, digest hash.Hash) error {
	if string(last) != seal(digest) {
		return fmt.Errorf("%w: its checksum is wrong; the file is damaged", errSnapshot)
	}
	switch _, err := in.ReadByte(); {
	case err == nil:
		return fmt.Errorf("%w: data after its end", errSnapshot)
	case !errors.Is(err, io.EOF):
		return readError(err)
	}
	return nil
}

var errSnapshot = fmt.Errorf("%w: snapshot", ErrUnreadable)

// readLine returns the next line with its line feed. It is valid until the next read.
func readLine(in *bufio.Reader) ([]byte, error) {
	var whole []byte
	for {
		part, err := in.ReadSlice('\n')
		if err == nil && whole == nil {
			return part, nil
		}
		if whole = append(whole, part...); len(whole) > maxLine {
			return nil, fmt.Errorf("%w: a line of more than %d bytes", errSnapshot, maxLine)
		}
		switch {
		case err == nil:
			return whole, nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return nil, readError(err)
		}
	}
}

// readError distinguishes a snapshot that ends early from a failed read.
func readError(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: it ends early", errSnapshot)
	}
	return fmt.Errorf("snapshot: %w", err)
}

func (l *line) into(s *State, m *memory) error {
	switch {
	case l.Meta != nil:
		s.index, m.horizon = l.Meta.Index, l.Meta.Horizon
	case l.Cluster != nil:
		s.cluster = l.Cluster
	case l.CA != nil:
		s.ca = l.CA
	case l.Member != nil:
		s.members = put(s.members, l.Member)
	case l.Removed != nil:
		s.removed = put(s.removed, l.Removed)
	case l.JoinToken != nil:
		s.joinTokens = put(s.joinTokens, l.JoinToken)
	case l.Settings != nil:
		s.settings = l.Settings
	case l.Level != 0:
		s.level = l.Level
	case l.Replica != nil:
		s.replicas = put(s.replicas, l.Replica)
	case l.Autopilot != nil:
		s.autopilot = l.Autopilot
	case l.CARotation != nil:
		s.rotation = l.CARotation
	case l.CallBatch != nil:
		s.callBatches = put(s.callBatches, l.CallBatch)
	case l.RestoredService != nil:
		s.restoredServices = put(s.restoredServices, l.RestoredService)
	case l.Budget != budgetSetting{}:
		s.budget = l.Budget
	case l.OutageService != nil:
		s.outages.services = put(s.outages.services, l.OutageService)
	case l.OutageNode != nil:
		s.outages.nodes = put(s.outages.nodes, l.OutageNode)
	case l.OutageGuard != nil:
		s.outages.guards = put(s.outages.guards, l.OutageGuard)
	case l.Withdrawal != nil:
		s.outages.withdrawals = put(s.outages.withdrawals, l.Withdrawal)
	case l.Guarded != nil:
		s.guarded = put(s.guarded, l.Guarded)
	case l.Enrollment != nil:
		s.enrollments = put(s.enrollments, l.Enrollment)
	case l.Repair != nil:
		s.repairs = put(s.repairs, l.Repair)
	case l.Tenure != nil:
		s.tenures = put(s.tenures, l.Tenure)
	case l.RootSecret != nil:
		s.rootSecret = l.RootSecret
	case l.RootSalt != nil:
		s.rootSalts = put(s.rootSalts, l.RootSalt)
	case l.Restored != nil:
		s.restored = l.Restored
	case l.Stage != nil:
		s.stage = &stage{stageMeta: *l.Stage, records: new(State)}
	case l.Staged != nil && s.stage != nil:
		return l.Staged.intoStage(s.stage.records)
	case l.Outcome != nil && len(m.order) < Remembered:
		m.put(*l.Outcome)
	default:
		return l.Restorable.into(s)
	}
	return nil
}

var _ io.WriterTo = (*snapshot)(nil)
