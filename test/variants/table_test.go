package variants

// variant is a bug in the protocol.
type variant struct {
	name string
	// profile is the simulation's profile that finds the bug soonest. "": a test of its own
	// finds it at once, but the simulation only in one of ten thousand runs.
	profile string
	changes []change
}

// change replaces a text that occurs once in a file.
type change struct{ file, old, new string }

var variants = []variant{
	// Revocations.
	{"a revocation is answered once it is applied", "leases", []change{
		{"cluster/barrier.go", "began := ", "return peer.Confirmation{}, nil\n began := "},
	}},
	{"a delete of what is absent is answered without the log", "mixed", []change{
		{"cluster/sim_clients_test.go", `c := simCommand{ID: w.unique("delete")`,
			`if kept := at.simLife.machine.current.Load().Secrets[name]; kept == "" || secret != "" && kept != secret {
				return finish(at, call, history.NotFound)
			}
			c := simCommand{ID: w.unique("delete")`},
	}},
	{"a new leader does not wait for leases of the previous one", "leases", []change{
		{"cluster/barrier.go", "max(g.lease, r.since+f.outstanding()+b.c.timing.margin(f.outstanding()))", "g.lease"},
	}},
	{"a server is removed while it may hold a lease", "members", []change{
		{"cluster/removal.go", "if err := m.retire(ctx, r, id); err != nil {", "if err := errors.Join(m.removeServer(id), m.retire(ctx, r, id)); err != nil {"},
		{"cluster/leader.go", "f.Lease <= 0 || c.cfg.Registry.Removed(member)", "f.Lease <= 0"},
	}},
	{"a retired member confirms and keeps its lease", "members", []change{
		{"cluster/lease.go", "|| ls.cfg.Registry.Removed(ls.cfg.Self.ID)", ""},
		{"cluster/lease.go", "func (ls *leases) retire() {", "func (ls *leases) retire() {\n return"},
	}},
	{"a shorter lease counts before the longer ones have expired", "leases", []change{
		{"cluster/leader.go", "return max(f.Lease, f.Previous)", "return f.Lease"},
	}},

	// Rounds.
	{"a question joins the round in flight", "behind", []change{
		{"cluster/freshness.go", "if r.pending == nil {", "if r.current != nil {\n return r.current\n }\n if r.pending == nil {"},
	}},
	{"a leader answers without asking the voters", "deposed", []change{
		{"cluster/confirm.go", "voters := 0", "return true\n voters := 0"},
	}},
	{"answers of non-voters count", "deposed", []change{
		{"cluster/confirm.go", "s.Suffrage != raft.Voter", "false"},
	}},
	{"answers to an earlier round count", "deposed", []change{
		{"cluster/confirm.go", "if _, busy := cf.asking.LoadOrStore(id, true); busy {",
			`if late, ok := cf.asking.Load("late " + id); ok {
				return late.(uint64) <= term
			}
			if _, busy := cf.asking.LoadOrStore(id, true); busy {`},
		{"cluster/confirm.go", "return err == nil && a.Term <= term",
			`if err == nil {
				cf.asking.Store("late "+id, a.Term)
			}
			return err == nil && a.Term <= term`},
	}},
	{"a leader answers before it has applied an entry of its term", "deposed", []change{
		{"cluster/leader.go", "if err := await(c.ctx, c.raft.Barrier(c.timing.Attempt)); err != nil {", "if err := error(nil); err != nil {"},
	}},
	{"hashicorp/raft takes heartbeats beside its queue", "", []change{
		{"cluster/sim_net_test.go", "type simWire struct {", "type simWire struct {\n heartbeat func(raft.RPC)"},
		{"cluster/sim_transport_test.go", "SetHeartbeatHandler(func(raft.RPC)) {}",
			`SetHeartbeatHandler(f func(raft.RPC)) {
				t.mu.Lock()
				defer t.mu.Unlock()
				t.heartbeat = f
			}`},
		{"cluster/sim_transport_test.go", "func (w *simWire) take(ctx context.Context, rpc raft.RPC) bool {",
			`func (w *simWire) take(ctx context.Context, rpc raft.RPC) bool {
				w.mu.Lock()
				heartbeat := w.heartbeat
				w.mu.Unlock()
				if a, ok := rpc.Command.(*raft.AppendEntriesRequest); ok && heartbeat != nil && len(a.Entries) == 0 && a.PrevLogEntry == 0 {
					heartbeat(rpc)
					return true
				}`},
	}},
	{"hashicorp/raft's VerifyLeader is the confirmation", "deposed", []change{
		{"cluster/confirm.go", "voters := 0", "return await(cf.c.ctx, cf.c.raft.VerifyLeader()) == nil\n voters := 0"},
	}},

	// Leases and look-ups.
	{"the grant is recorded after the index was read", "returns", []change{
		{"cluster/confirm.go", "if lease {\n\t\ta.Lease, a.Stale = cf.c.grant(r, member)\n\t}\n", ""},
		{"cluster/confirm.go", "if of.term != r.term {",
			`if lease {
				cf.c.cfg.Pause(PauseRoundAnswer)
				a.Lease, a.Stale = cf.c.grant(r, member)
			}
			if of.term != r.term {`},
	}},
	{"a lease begins when the answer arrives", "replies", []change{
		{"cluster/lease.go", "l := ls.leaseOf(p)", "p.at = ls.cfg.Clock()\n l := ls.leaseOf(p)"},
	}},
	{"epoch and index are of different states", "travels", []change{
		{"cluster/lease.go", "index, epoch := ls.cfg.Machine.Position()\n\tif",
			`ls.cfg.Pause(PauseLeaseLookup)
			_, l.epoch = ls.cfg.Machine.Position()
			index, epoch := p.answer.Index, p.epoch
			if`},
	}},
	{"a restored state does not end a lease", "travels", []change{
		{"cluster/lease.go", "index, epoch := ls.cfg.Machine.Position()\n\tif", "index, epoch := p.answer.Index, p.epoch\n if"},
		{"cluster/peer/freshness.go", "p.Epoch != state.Epoch() || ", ""},
	}},
	{"the look-up does not compare the epoch", "travels", []change{
		{"cluster/peer/freshness.go", "p.Epoch != state.Epoch() || ", ""},
	}},
	{"the look-up comes before the test of the lease", "hashes", []change{
		{"cluster/peer/freshness.go", "yes, err = look(state)", ""},
		{"cluster/peer/freshness.go", "permit := from.Permit()\n\tstate := from.Current()", "state := from.Current()\n yes, err = look(state)\n permit := from.Permit()"},
	}},
	{"a miss under a lease is a no", "members", []change{
		{"cluster/peer/freshness.go", "return how, yes, err", "if err == nil && !yes {\n err = ErrMiss\n }\n return how, yes, err"},
	}},
	{"a wrong secret for a known name is a no at once", "deposed", []change{
		{"cluster/sim_clients_test.go", "return kept == secret, nil",
			`if kept != "" && kept != secret {
				return false, peer.ErrMiss
			}
			return kept == secret, nil`},
	}},

	// Guards.
	{"a follower confirms before its guards have", "recalls", []change{
		{"cluster/barrier.go", "min(index, b.c.cfg.Guards.Recall(waiting))", "index"},
	}},
	{"a leader confirms before its own guards have", "recalls", []change{
		{"cluster/barrier.go", "b.c.cfg.Guards.Recall(ctx) < index", "false"},
	}},
	{"a recall counts as confirmed once it is sent", "recalls", []change{
		{"protect/lending/session.go", "length := until - arrived", "l.settle(s, s.sequence)\n length := until - arrived"},
	}},
	{"a guard's lease is longer than its node's", "lenders", []change{
		{"protect/lending/session.go", "min(l.cfg.Length, left)", "l.cfg.Length"},
	}},
	{"a guard's lease begins when the response arrives", "recalls", []change{
		{"client/guard_state.go", "s.renew(r, asked, now)", "s.renew(r, now, now)"},
	}},
	{"a restarted node forgets that it has lent", "lenders", []change{
		{"protect/lending/lender.go", "if cfg.HasLent {", "if false {"},
	}},
	{"a node that stops does not wait for its guards", "lenders", []change{
		{"protect/lending/recall.go", "if l.Recall(ctx); ctx.Err() != nil {", "if ctx.Err() != nil {"},
	}},
	{"a removed node keeps its guards", "dismissals", []change{
		{"cluster/lease.go", "ls.cfg.Guards.Dismiss()", ""},
	}},
	{"a guard caches a decision that its recall has overtaken", "recalls", []change{
		{"client/guard_cache.go", "d.Sequence < s.sequence", "false"},
	}},
	{"a guard caches the decision of a second node", "recalls", []change{
		{"client/guard_check.go", "return g.state.admitByCheck(",
			`if s != nil && g.preferredNode() != s.node && d.Loan == 0 {
				d.Loan, d.Sequence = 1<<63, s.sequence
			}
			return g.state.admitByCheck(`},
	}},
	{"a yes is lent without a look at the swept state", "setbacks", []change{
		{"protect/lending/lender.go", "s != nil && !holds(swept)", "s != nil && swept == *new(S)"},
	}},
	{"a sweep goes backwards", "setbacks", []change{
		{"protect/lending/recall.go", "|| state.Index() < before.Index()", ""},
	}},
	{"an open request outlives the recall of its loan", "streams", []change{
		{"client/guard_cache.go", "d.session = nil\n", ""},
	}},
	{"the end of a session closes its open requests", "streams", []change{
		{"client/guard_watch.go", "case left <= 0:", "case left <= 0 || withdrawn:"},
	}},

	// Outages.
	{"a guard keeps a caller that was revoked while it moved to another node", "moves", []change{
		{"client/guard_migrate.go", "if message == nil {",
			`if message == nil {
				message = &allowMessage{Loan: 1<<63 + old.Loan, Sequence: s.sequence, Rules: old.Rules}
			}
			if message == nil {`},
	}},
	{"a failed reconnect extends the outage time", "fallbacks", []change{
		{"client/guard_session.go", "s, err := g.openSession(ctx, node, picker.backoff)",
			`s, err := g.openSession(ctx, node, picker.backoff)
			g.mu.Lock()
			if f := g.state.fallback; err != nil && f != nil && !f.abandoned {
				f.outageEnds = g.now().add(time.Duration(f.terms.Outage) * time.Millisecond)
			}
			g.mu.Unlock()`},
	}},
	{"a restarted node does not warn about the guards that it had", "fallbacks", []change{
		{"protect/outage/keeper.go", "type Keeper struct {", "type Keeper struct {\n registered sync.Map"},
		{"protect/outage/guards.go", "k.sessions[key] = &session{id: id}", "k.sessions[key] = &session{id: id}\n k.registered.Store(key, true)"},
		{"protect/outage/guards.go", "keys = append(keys, row.Key)",
			`if _, known := k.registered.Load(row.Key); known {
				keys = append(keys, row.Key)
			}`},
	}},
	{"a node gives a strict service the outage time of another", "minorities", []change{
		{"protect/outage/keeper.go", "row, chosen := state.Outages().Service(service)",
			`row, chosen := state.Outages().Service(service)
			for other := range state.Outages().Services() {
				if !chosen {
					row, chosen = other, true
				}
			}`},
	}},
	{"the guard of a strict service keeps a fallback", "fallbacks", []change{
		{"client/guard_state.go", "case s.terms.Outage == 0:\n\t\tst.replaceFallback(nil)", "case s.terms.Outage == 0:\n s.terms.Outage = 1234\n st.replaceFallback(s)"},
		{"client/guard_cache.go", "s.answered, s.withheld =", "if s.terms.Outage == 1234 {\n r.Outage = 1234\n }\n s.answered, s.withheld ="},
	}},
	{"a guard accepts the answer of a node that is older than its lease", "minorities", []change{
		{"client/guard_session.go", "g.floor.Store(r.Revocation)", ""},
	}},
	{"a node that does not answer causes no warning", "minorities", []change{
		{"protect/outage/exposure.go", "answered || node.Stopped", "answered || true"},
	}},
	{"a lower outage time counts before every node has it", "lowerings", []change{
		{"protect/outage/exposure.go", "max(service.Outage, service.Earlier)", "service.Outage"},
	}},
	{"a guard does not migrate its callers to the next node", "blackouts", []change{
		{"client/guard_migrate.go", "!d.Pinned {", "false {"},
	}},
	{"a guard keeps its fallback when its terms change, so a healthy cluster warns", "calm", []change{
		{"client/guard_session.go", "end.abandon = r.Withdrawn", ""},
	}},

	// What hashicorp/raft does without our wrappers.
	{"a follower commits entries that the message has not verified", "pauses", []change{
		{"cluster/internal/raftshim/fix_follower.go", "min(m.LeaderCommitIndex, endOf(m).Index)", "m.LeaderCommitIndex"},
	}},
	{"Raft continues after a snapshot was stored but not installed", "halfway", []change{
		{"cluster/internal/raftshim/fix_receive.go", "!s.closed ||", "true ||"},
	}},
	{"Raft's main goroutine reads a snapshot from the network", "majorities", []change{
		{"cluster/internal/raftshim/dispatch.go", "s.receiver.receive(rpc, request)",
			`if s.follower.responseWithoutInstalling(request) == nil {
				break
			}
			s.receiver.receive(rpc, request)`},
	}},
	{"a start falls back to an older snapshot", "halfway", []change{
		{"cluster/internal/raftshim/fix_newest.go", "held[:min(1, len(held))]", "held"},
	}},

	// Disks and answers.
	{"the log is not synced before it is acknowledged", "crashes", []change{
		{"cluster/sim_disk_test.go", "last, _ := d.LastIndex()\n", "last, _ := d.LastIndex()\n last -= min(last, 4)\n"},
	}},
	{"an append fails after it has taken effect", "halfway", []change{
		{"cluster/sim_diskfaults_test.go", "return d.simDisk.StoreLogs(entries)",
			`if err := d.simDisk.StoreLogs(entries); err != nil || !d.fails(rareFailure) {
				return err
			}
			return errDiskFull`},
	}},
	{"a truncation fails after it has taken effect", "halfway", []change{
		{"cluster/sim_diskfaults_test.go", "return d.simDisk.DeleteRange(first, last)",
			`if err := d.simDisk.DeleteRange(first, last); err != nil || !d.failsOften() {
				return err
			}
			return errDiskFull`},
	}},
	{"an entry that was sent early counts before the follower has answered", "deposed", []change{
		{"cluster/internal/raftshim/speed_early.go", "<-a.done\n\t\t*resp, err = a.response, a.err", "resp.Success = true"},
	}},
	{"a large message is trimmed to its first piece", "crashes", []change{
		{"cluster/internal/raftshim/fix_pieces.go", "endOf(&piece), rest[n:]", "endOf(&piece), nil"},
	}},
	{"a follower takes its own entries for the leader's", "deposed", []change{
		{"cluster/internal/raftshim/speed_commits.go", "cs.committed.Term != cs.newest.Term || ", ""},
	}},
	{"a create is answered before the answering node holds it", "behind", []change{
		{"cluster/commit.go", "c.index() >= answer.Index", "true"},
		{"cluster/sim_clients_test.go", "\t}\n\treturn history.Unknown\n", "\t}\n\treturn history.OK\n"},
	}},
}
