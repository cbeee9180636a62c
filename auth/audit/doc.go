// Package audit writes the audit log: a file with one JSON object per event, with
// Elasticsearch's names for files, events and fields.
//
// It is responsible for the file: its format, its queue, when it is rolled over, and what
// happens if it cannot be written. It knows nothing about how decisions are made.
//
// Record never waits for the disk. It puts the event into a bounded queue, and one
// goroutine, on which no request depends, writes the queue to the file. If the queue is
// full, events are dropped and counted, and a line in their place says how many are
// missing and from when to when.
//
// An Event has names but no secrets.
package audit
