package audit

import (
	"bytes"
	"time"
)

// damage is the period of the lines that a search could not read. They lie between the times of their neighbours.
// A search reads backward, and joins all damage in its period into one gap.
type damage struct {
	newer         time.Time // of the last intact line, or of the first file's last write
	after, before time.Time // after is zero until an intact line follows
}

// isDamaged is much cheaper than parsing the line. A lost page reads as zeros, and a crash cuts a line off.
func isDamaged(line []byte) bool {
	_, hasTime := timeOf(line)
	return !hasTime || !bytes.HasSuffix(line, []byte("}")) || bytes.IndexByte(line, 0) >= 0
}

func (d *damage) noteDamaged() {
	if d.before.IsZero() {
		d.before = d.newer.Add(disorder)
	}
	d.after = time.Time{}
}

func (d *damage) noteIntact(at time.Time, q Query) {
	d.newer = at
	if d.before.IsZero() || !d.after.IsZero() {
		return
	}
	if d.after = at.Add(-disorder); !q.Until.IsZero() && d.after.After(q.Until) {
		*d = damage{newer: at}
	}
}

func (d *damage) gaps() []Gap {
	if d.before.IsZero() {
		return nil
	}
	return []Gap{{Cause: Damaged, After: d.after, Before: d.before}}
}
