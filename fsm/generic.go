package fsm

import (
	"encoding/json"
	"iter"
)

// GenericLevel is the feature level that introduced Record and Fields.
const GenericLevel = 4

// Fields are settings that the state stores without understanding them. Package resource describes
// them, so a new field or a new kind of record needs no new command.
type Fields struct {
	// Level is the feature level that a release must know to understand all of them. A release that
	// ignored a field could admit callers that the field keeps out.
	Level int             `json:"level"`
	JSON  json.RawMessage `json:"json"` // an object
}

// etag digests a record's other values and then these fields. Without any, the ETag is what it was
// before records had them.
func (f Fields) etag(others ...any) string {
	if f.JSON != nil {
		others = append(others, f.JSON)
	}
	return etag(others...)
}

// Record is a record of any kind that has no dedicated commands.
type Record struct {
	Kind   string `json:"kind"`
	Name   string `json:"name"`
	Fields Fields `json:"fields"`
	// Unique, unless it is empty, is a value that no other record of the kind may have.
	Unique string `json:"unique,omitempty"`
	// Outage is the outage time that the fields of a service state, in milliseconds.
	Outage int64 `json:"outage,omitempty"`

	Created int64   `json:"created"` // Unix milliseconds
	Creator Creator `json:"creator"`
	Writers Writers `json:"writers,omitempty"`
}

func (r *Record) key() string { return recordKey(r.Kind, r.Name) }

func recordKey(kind, name string) string { return kind + "/" + name }

// ETag is a digest of the record's fields.
func (r *Record) ETag() string { return r.Fields.etag() }

// Record returns the record of that kind and name.
func (s *State) Record(kind, name string) (*Record, bool) {
	return get(s.records, recordKey(kind, name))
}

// Records yields the records of a kind in the order of their names.
func (s *State) Records(kind string) iter.Seq[*Record] { return walk(s.records, recordKey(kind, "")) }

// HasRecords reports whether there is a record of the kind.
func (s *State) HasRecords(kind string) bool { return nonEmpty(s.Records(kind)) }

// RecordsVersion is equal for two states only if they have the same records.
type RecordsVersion struct{ root *tree[*Record] }

// RecordsVersion lets a cache of records outlive the changes of everything else.
func (s *State) RecordsVersion() RecordsVersion { return RecordsVersion{s.records} }

// RecordWith returns the record of that kind that has the Unique value. It reads all of the kind.
func (s *State) RecordWith(kind, unique string) (*Record, bool) {
	for r := range s.Records(kind) {
		if r.Unique == unique && unique != "" {
			return r, true
		}
	}
	return nil, false
}

// PutRecord adds or replaces a record. Its outcome is Exists if another record has its Unique value.
type PutRecord struct {
	// Record has the caller and the time of this change. They are ignored if the record exists.
	Record Record    `json:"record"`
	If     Condition `json:"if,omitempty"`
	// By is added to the Writers.
	By Creator `json:"by,omitzero"`
}

func (c *PutRecord) apply(next *State) Code {
	record := c.Record
	known, there := next.Record(record.Kind, record.Name)
	switch {
	case !holds(c.If, known):
		return PreconditionFailed
	case there && known.ETag() == record.ETag():
		return Unchanged
	case next.RuleMadePermanent(&record) != "":
		return Changed
	case there:
		record.Created, record.Creator, record.Writers = known.Created, known.Creator, known.Writers
	}
	record.Writers = record.Writers.with(c.By, record.Creator)
	if record.Unique != "" && (!there || known.Unique != record.Unique) {
		if _, taken := next.RecordWith(record.Kind, record.Unique); taken {
			return Exists
		}
	}
	next.records = putCharged(next, nil, next.records, &record)
	return created(there)
}

// DeleteRecord removes a record.
type DeleteRecord struct {
	Kind string    `json:"kind"`
	Name string    `json:"name"`
	If   Condition `json:"if,omitempty"`
}

func (c *DeleteRecord) apply(next *State) Code {
	known, there := next.Record(c.Kind, c.Name)
	switch {
	case !holds(c.If, known):
		return PreconditionFailed
	case !there:
		return NotFound
	}
	next.records = removeCharged(next, next.records, known)
	if c.Kind == ServiceKind {
		next.removeCalls(c.Name)
	}
	return OK
}

// records restores by the rules of credentials, because a record may admit callers. An old backup
// without any record of a kind deletes none of that kind: its release may not have known the kind.
func (p *planner) records(after *State) {
	mayBeOld := p.Review == nil || p.Review.OldBackup
	after.records = merged(&p.report, p.present.records, p.backup.records, merge[*Record]{
		kindOf: func(r *Record) string { return r.Kind },
		name:   func(r *Record) string { return r.Name },
		both: asReviewed(p, takeRecord, func(present, backup *Record) (*Record, string) {
			switch {
			case present.ETag() == backup.ETag():
				return present, ""
			case p.asBackup:
				return backup, Overwritten
			default:
				return present, StaysAsIs
			}
		}),
		gone:  func(r *Record) (*Record, string) { return goneCredential(p, r, 0) },
		stays: func(r *Record) bool { return mayBeOld && !p.backup.HasRecords(r.Kind) },
	})
}
