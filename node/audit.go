package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"jeton/auth/audit"
	"jeton/httpapi"
)

// auditLog is the files of the audit log. Events that are easy to cause must not push out
// the others, so there are several files, each with its own queue and size limit.
type auditLog []auditFile

type auditFile struct {
	*audit.Log
	auditPart
	shares *auditShares
	pipe   bool
}

// auditPart describes a file of the audit log.
type auditPart struct {
	end    string // the programs that ship Elasticsearch's audit log look for *_audit.json
	kinds  audit.Kinds
	events string // in a warning that some are missing
}

const (
	changes  = audit.Kinds(1 << audit.SecurityConfigChange)
	refusals = audit.Kinds(1<<audit.AuthenticationFailed | 1<<audit.AnonymousAccessDenied)
	denials  = audit.Kinds(1<<audit.AccessDenied | 1<<audit.RunAsDenied)
)

// The positions of the files in an auditLog.
const (
	accessFile   = iota // takes a valid credential
	changesFile         // takes a privilege
	refusalsFile        // anybody can fill it
	oauthFile           // takes a valid credential
	overflowFile        // changes beyond a party's share of changesFile
	denialsFile         // copies from accessFile, which busy gateways roll over within minutes
)

var auditParts = []auditPart{
	accessFile:   {"_audit", ^(changes | refusals), "requests"},
	changesFile:  {"_changes_audit", changes, "changes"},
	refusalsFile: {"_refusals_audit", refusals, "refused credentials"},
	oauthFile:    {"_oauth_audit", changes, "events of OAuth tokens"},
	overflowFile: {"_overflow_audit", changes, "changes beyond a team's share"},
	denialsFile:  {"_denials", denials, ""},
}

// oauthChanges are the changes that the ordinary use of OAuth causes.
var oauthChanges = []string{"create_token", "refresh_token", "invalidate_token"}

// These directories are in path.data, where no log shipper takes their files for new events.
const (
	coverageDir = "audit-coverage" // from when each file is complete
	denialsDir  = "audit-denials"
)

// maxDenials limits denialsFile, in bytes, because it shares a disk with Raft's log.
const maxDenials = 16 << 20

// openAudit opens the audit log; nil if the settings do not enable it.
func (n *Node) openAudit(id string) (auditLog, error) {
	s := n.opts.Settings
	coverage := filepath.Join(s.PathData, coverageDir)
	if s.AuditEnabled == nil || !*s.AuditEnabled {
		return nil, os.RemoveAll(coverage)
	}
	include, err := audit.ParseKinds(s.AuditInclude)
	if err != nil {
		return nil, fmt.Errorf("setting [xpack.security.audit.logfile.events.include]: %w", err)
	}
	exclude, err := audit.ParseKinds(s.AuditExclude)
	if err != nil {
		return nil, fmt.Errorf("setting [xpack.security.audit.logfile.events.exclude]: %w", err)
	}
	wanted := include.Without(exclude)
	_, noRaft := os.Stat(filepath.Join(s.PathData, raftDir))
	var files auditLog
	for i, f := range auditParts {
		options := audit.Options{
			Dir:      cmp.Or(s.PathLogs, filepath.Join(s.PathData, "logs")),
			Name:     fileName(s.ClusterName) + f.end,
			Source:   audit.Source{ID: id, Name: s.NodeName},
			Kinds:    wanted & f.kinds,
			MaxSize:  s.AuditMaxSize,
			MaxFiles: s.AuditMaxFiles,
			Logger:   n.log,
			Room:     n.opts.AuditRoom,

			CoverageDir: coverage,
			NewNode:     errors.Is(noRaft, os.ErrNotExist),
			CheckSpace:  n.auditSpace(i),
			SyncFailed:  n.recordFailedAuditSync,
		}
		if i == denialsFile {
			options.Dir, options.CoverageDir, options.SyncFailed = filepath.Join(s.PathData, denialsDir), "", nil
			options.MaxSize, options.MaxFiles = min(s.AuditMaxSize, maxDenials), 1
		}
		l, err := audit.Open(options)
		if err != nil {
			return files, err
		}
		files = append(files, auditFile{l, f, &auditShares{maxSize: options.MaxSize}, l.IsPipe()})
	}
	return files, nil
}

// startAudit opens the audit log. A run that waits for its disk does without, because /livez must answer, and new
// files would be in the way of a volume's return.
func (n *Node) startAudit(ctx context.Context, id string) (err error) {
	s := n.supervisor
	if s.rescue.lacksDisk() || (s.pausing() && n.id.lacks(identityFile)) {
		return nil
	}
	if n.audit, err = n.openAudit(id); err == nil && n.audit != nil {
		n.crashes = openCrashRecord(filepath.Join(n.opts.Settings.PathData, coverageDir), n.clock.Now())
		if err := n.crashes.settle(n.oldestOpenRequest()); err != nil {
			n.log.Warn("cannot record that this node runs; after a crash, audit searches may not report the lost events; check the disk of path.data", "error", err)
		}
		go n.keepAuditSynced() // not in n.background, because a stop must not wait for the log's disk if that hangs
	}
	if err == nil || !s.pausing() {
		return err
	}
	_ = n.closeAudit(ctx) // the files that were opened
	n.audit = nil
	return nil
}

// oldestOpenRequest returns the earliest time at which a request that is still in flight can have begun. A change
// whose outcome is unknown gets its event only at the end of its request.
func (n *Node) oldestOpenRequest() time.Time {
	return n.clock.Now().Add(-max(httpapi.MaxTimeout, n.opts.Settings.RequestTimeout))
}

// auditSyncInterval limits the events that a power loss takes, and how much earlier than necessary a gap begins.
const auditSyncInterval = time.Minute

// keepAuditSynced syncs the files, and then advances the time at which the gap of a crash would begin.
func (n *Node) keepAuditSynced() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(auditSyncInterval):
		}
		settled := n.oldestOpenRequest()
		var err error
		for _, f := range n.audit[:denialsFile] {
			err = errors.Join(err, f.Sync(n.ctx))
		}
		if err == nil {
			_ = n.crashes.settle(settled) // the next attempt is soon
		}
	}
}

// recordFailedAuditSync makes searches incomplete for the events that a failed sync may have lost.
func (n *Node) recordFailedAuditSync() {
	if n.crashes != nil { // nil while the files are being opened, when they have no new events
		n.crashes.syncFailed(n.clock.Now())
	}
}

// Wants implements auth.Auditor.
func (l auditLog) Wants(k audit.Kind) bool {
	return slices.ContainsFunc(l, func(f auditFile) bool { return f.Wants(k) })
}

// Record implements auth.Auditor.
func (l auditLog) Record(e audit.Event) {
	l[l.fileOf(e)].Record(e)
	if copies := l[denialsFile]; copies.Wants(e.Kind) {
		// A team can create any number of accounts, but only in its namespace.
		if namespace, _, _ := strings.Cut(e.User.Name, "/"); copies.shares.admit("of "+namespace, copies.Size(e), e.Time) {
			copies.Record(e)
		}
	}
}

func (l auditLog) fileOf(e audit.Event) int {
	f, oauth := l[changesFile], slices.Contains(oauthChanges, e.Change.Name)
	switch {
	case refusals.Has(e.Kind):
		return refusalsFile
	case !changes.Has(e.Kind):
		return accessFile
	case f.pipe: // it pushes nothing out, and its reader may look at no other file
		return changesFile
	case (e.Party != "" || !oauth) && f.shares.admit(e.Party, f.Size(e), e.Time):
		return changesFile
	case oauth:
		return oauthFile
	}
	return overflowFile
}

// Latest implements auth.Auditor.
func (l auditLog) Latest() (all []audit.Entry, err error) {
	for _, f := range l[:denialsFile] {
		entries, fileErr := f.Latest()
		all, err = append(all, entries...), errors.Join(err, fileErr)
	}
	slices.SortStableFunc(all, func(a, b audit.Entry) int { return a.Time.Compare(b.Time) })
	return all, err
}

// fileName replaces the characters of a cluster's name that file names cannot have.
func fileName(cluster string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(`/\:*?"<>|`, r) {
			return '_'
		}
		return r
	}, cluster)
}

// auditPatience is how long a stop waits for a disk that hangs.
const auditPatience = 2 * time.Second

// abortedPatience is how long a stop waits for the handlers of the requests that it has aborted.
const abortedPatience = time.Second

// closeAudit writes the last events. The cluster must be closed, so that no request can still change anything.
func (n *Node) closeAudit(ctx context.Context) error {
	// An aborted request may have committed its change, and records the event as its handler returns.
	unfinished := n.crashes != nil && !n.client.AwaitHandlers(abortedPatience)
	// ctx may have ended, and the last events still have to be written.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), auditPatience)
	defer cancel()
	errs := make([]error, len(n.audit))
	var closing sync.WaitGroup
	for i, f := range n.audit {
		closing.Go(func() { errs[i] = f.Close(ctx) })
	}
	closing.Wait()
	err := errors.Join(errs...)
	if n.crashes != nil {
		n.crashes.close(unfinished || err != nil)
	}
	return err
}

func (n *Node) auditStats() (sum audit.Stats) {
	for _, f := range n.audit[:min(len(n.audit), denialsFile)] { // copies are not counted
		s := f.Stats()
		sum.Events += s.Events
		sum.Dropped += s.Dropped
		sum.WriteErrors += s.WriteErrors
		sum.Queued += s.Queued
	}
	return sum
}
