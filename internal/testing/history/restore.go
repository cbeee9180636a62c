package history

import (
	"cmp"
	"maps"
	"slices"
)

// Records describes how a backup stores the things of a history.
type Records struct {
	// Of returns the record that a created secret belongs to. A restore keeps or drops a
	// record as a whole. A secret that was revoked stays revoked if its record is kept.
	Of func(create Op) string
}

// Restored returns the operations, and adds the effects of each restore as deletes
// with the restore's interval and client. A restore keeps the records that are in
// the backup and drops the others. If the history does not show whether a record is in the
// backup, both are possible.
func Restored(ops []Op, rec Records) []Op {
	restores := slices.DeleteFunc(slices.Clone(ops), func(o Op) bool { return o.Kind != Restore || !o.possible() })
	slices.SortStableFunc(restores, func(x, y Op) int { return cmp.Compare(x.Start, y.Start) })
	for _, r := range restores {
		i := slices.IndexFunc(ops, func(o Op) bool { return o.Kind == Save && o.Key == r.Key })
		if i < 0 {
			continue
		}
		ops = slices.Concat(ops, newBackup(ops, ops[i], rec).restored(r))
	}
	return ops
}

// backup is what a save may contain: the state at some moment of its interval.
type backup struct {
	Records
	book    *book
	save    Op
	creates map[string][]Op        // by record, one for each secret
	records map[id]map[string]bool // by thing
}

func newBackup(ops []Op, save Op, rec Records) *backup {
	b := &backup{Records: rec, book: newBook(ops), save: save, creates: map[string][]Op{}, records: map[id]map[string]bool{}}
	seen := map[id]bool{}
	for _, op := range ops {
		if op.Kind != Create || !op.possible() || seen[op.id()] {
			continue
		}
		seen[op.id()] = true
		record, thing := rec.Of(op), op.id().thing()
		b.creates[record] = append(b.creates[record], op)
		if b.records[thing] == nil {
			b.records[thing] = map[string]bool{}
		}
		b.records[thing][record] = true
	}
	return b
}

// holds reports whether the record is certainly in the backup, or certainly not; both are
// false if it is not known.
func (b *backup) holds(record string) (in, out bool) {
	out = true
	for _, op := range b.creates[record] {
		_, must := b.book.demanded(op.id(), b.save.Start, b.save.End)
		_, mustNot := b.book.forbidden(op.id(), b.save.Start, b.save.End)
		in, out = in || must, out && mustNot
	}
	return in, out
}

// restored returns the effects of a restore of the backup.
func (b *backup) restored(r Op) []Op {
	var effects []Op
	for _, record := range slices.Sorted(maps.Keys(b.creates)) {
		in, out := b.holds(record)
		effect := Op{Client: r.Client, Node: r.Node, Start: r.Start, End: r.End, Outcome: r.Outcome}
		if r.Outcome == OK && !out {
			effect.Outcome = Perhaps
		}
		for _, op := range b.creates[record] {
			effect.Scope, effect.Name, effect.Key = op.Scope, op.Name, op.Key
			if drop, ok := b.drop(effect); ok && !in {
				effects = append(effects, drop)
			}
		}
	}
	return effects
}

// drop deletes the secret, or the whole thing if it has only one record. It returns false if
// the thing has several and the secret is unknown.
func (b *backup) drop(effect Op) (Op, bool) {
	effect.Kind = Delete
	switch alone := len(b.records[effect.id().thing()]) == 1; {
	case effect.Name == "":
		return effect, true
	case alone:
		effect.Key = ""
		return effect, true
	default:
		return effect, effect.Key != ""
	}
}
