package capacity

import (
	"fmt"
	"strings"

	"jeton/internal/codes"
	"jeton/internal/text/bytesize"
)

// MemoryError refuses a change because a node's memory is nearly full.
type MemoryError struct{ message string }

func (e *MemoryError) Error() string { return e.message }

// Refusal returns a *MemoryError. instead says what the caller can do without more memory. The error names no namespace,
// because a team may get it.
func (r MemoryReading) Refusal(instead string) error {
	return &MemoryError{fmt.Sprintf("the memory of %s is nearly full: the cluster's state takes %s of its %s, and nothing was changed; %s, or ask an administrator to %s",
		r.watch.Node, bytesize.Rounded(r.Size), bytesize.Rounded(r.Limit), instead, r.remedy())}
}

// Warning says what the node lacks and what to do. largest names the largest part of the state, unless it is empty.
func (r MemoryReading) Warning(largest string) codes.Problem {
	if !r.Low() {
		return codes.Problem{}
	}
	kind, effect := codes.ProblemMemoryLow, "installing a snapshot may stall or kill "+r.watch.Node+", and a backup may not fit an equal node"
	if r.Full() {
		kind, effect = codes.ProblemMemoryFull, r.watch.Node+" refuses new tokens and other records, as does every node while "+r.watch.Node+" is a voter"
	}
	name, limit := r.tightest()
	cause := fmt.Sprintf("the cluster's state takes %s of the %s of %s at %s, so %s", bytesize.Rounded(r.Size), bytesize.Rounded(limit), name, r.watch.Node, effect)
	if largest != "" {
		cause += "; the largest part is " + largest
	}
	return kind.At(r.watch.Node, cause, r.remedy()+", or delete what is no longer needed")
}

// StartWarning returns what to log before a node loads a snapshot of the reading's size and replays that many bytes of
// its log, or "". A node that cannot start cannot delete anything either, so its only remedy is more memory. The milder
// warning ignores the log, because most entries may only replace records.
func (r MemoryReading) StartWarning(log int64) string {
	if all := (MemoryReading{r.Size + log, r.limits, r.watch}); all.Known() && all.Size > softLimitOf(r.Limit) {
		return fmt.Sprintf("this node may hang or be killed while it loads its snapshot and log of %s into %s of memory; %s",
			bytesize.Rounded(all.Size), bytesize.Rounded(r.Limit), all.remedy())
	}
	if r.Low() {
		return "judging by the snapshot that this node is about to load, " + r.Warning("").String()
	}
	return ""
}

// tightest returns the limit that causes the warning. It prefers the hard limit, which also causes the refusals.
func (r MemoryReading) tightest() (name string, limit int64) {
	switch {
	case r.capacity() == r.Limit || r.Size > r.Limit/3:
		return "memory", r.Limit
	case r.capacity() == r.High:
		return "memory.high", r.High
	}
	return "GOMEMLIMIT", r.configured
}

// remedy names the limits to raise. With them, the state can grow by a third before the next warning.
func (r MemoryReading) remedy() string {
	const step = 256 << 20
	wanted := (4*r.Size/step + 1) * step
	var steps []string
	if r.Limit < wanted {
		steps = append(steps, fmt.Sprintf("give %s at least %s of memory", r.watch.Node, bytesize.Rounded(wanted)))
	}
	if r.High < wanted {
		steps = append(steps, fmt.Sprintf("raise memory.high at %s to %s", r.watch.Node, bytesize.Rounded(wanted)))
	}
	if soft := softLimitOf(wanted); r.configured < soft || steps == nil { // with room in the system, only Go's limit can be wrong
		steps = append(steps, fmt.Sprintf("set GOMEMLIMIT=%dMiB at %s", soft>>20, r.watch.Node))
	}
	return strings.Join(steps, " and ")
}
