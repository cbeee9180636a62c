package ops

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/model/account"
	"jeton/model/clustersettings"
)

// texts are new values of settings, as name=value; a name alone resets it.
func texts(settings ...string) map[string]*string {
	all := map[string]*string{}
	for _, s := range settings {
		name, value, set := strings.Cut(s, "=")
		if all[name] = nil; set {
			all[name] = &value
		}
	}
	return all
}

func (n *node) putSettings(settings ...string) {
	n.world.T.Helper()
	if _, err := n.PutClusterSettings(n.world.T.Context(), n.operator, texts(settings...)); err != nil {
		n.world.T.Fatal(err)
	}
}

func (n *node) settings() clustersettings.Auth { return clustersettings.AuthOf(n.state.Current()) }

// expectSettings expects these to be set, and the others to have their defaults.
func (n *node) expectSettings(want ...string) {
	n.world.T.Helper()
	all, err := n.ClusterSettings(n.world.T.Context(), n.operator)
	if err != nil {
		n.world.T.Fatal(err)
	}
	var set []string
	for _, s := range all {
		if s.Set {
			set = append(set, s.Name+"="+s.Value)
		}
	}
	if !slices.Equal(set, want) {
		n.world.T.Errorf("settings %q, want %q", set, want)
	}
}

func TestANewClusterHasTheDefaultSettings(t *testing.T) {
	n := oneNode(t)
	n.expectSettings()
	if got, want := n.settings(), (clustersettings.Auth{Consistency: "lease", Lease: 5 * time.Second, MaxAge: 10 * time.Minute}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	want := clustersettings.Autopilot{
		DeadServerThreshold: 24 * time.Hour, LastContactThreshold: 10 * time.Second,
		MaxTrailingLogs: 1000, MinQuorum: 3, Repair: true, ReplaceSlowLeader: true, ServerStabilization: 10 * time.Second,
	}
	if got := clustersettings.AutopilotOf(n.state.Current()); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	all, err := n.ClusterSettings(t.Context(), n.operator)
	if i := slices.Index(all, clustersettings.Setting{Name: "autopilot.dead_server_last_contact_threshold", Value: "1d"}); err != nil || i < 0 {
		t.Errorf("%+v, %v", all, err)
	}
}

func TestASettingIsInForceOnEveryNodeUntilItIsReset(t *testing.T) {
	n := oneNode(t)
	other := n.world.node()
	n.putSettings("auth.lease=3000ms", "auth.available.max_age=1h")
	n.Log.ExpectTrips(1, 0)
	other.expectSettings("auth.available.max_age=1h", "auth.lease=3s")
	other.Log.ExpectTrips(0, 1)
	if got := other.settings(); got.Lease != 3*time.Second || got.MaxAge != time.Hour || got.Outstanding != 5*time.Second {
		t.Errorf("%+v", got)
	}
	other.putSettings("auth.consistency=quorum", "auth.lease")
	n.expectSettings("auth.available.max_age=1h", "auth.consistency=quorum")
	if got := n.settings(); got.Consistency != "quorum" || got.Lease != 5*time.Second || got.Outstanding != 5*time.Second {
		t.Errorf("%+v", got)
	}
}

func TestASettingOfAutopilotIsInForceUntilItIsReset(t *testing.T) {
	n := oneNode(t)
	all := []string{
		"autopilot.cleanup_dead_servers=true", "autopilot.dead_server_last_contact_threshold=1h", "autopilot.last_contact_threshold=3s",
		"autopilot.max_trailing_logs=7", "autopilot.min_quorum=5", "autopilot.repair=false", "autopilot.replace_slow_leader=false", "autopilot.server_stabilization_time=1m",
	}
	n.putSettings(all...)
	n.expectSettings(all...)
	if got, want := clustersettings.AutopilotOf(n.state.Current()), (clustersettings.Autopilot{
		CleanupDeadServers: true, DeadServerThreshold: time.Hour, LastContactThreshold: 3 * time.Second,
		MaxTrailingLogs: 7, MinQuorum: 5, ServerStabilization: time.Minute,
	}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	n.putSettings("autopilot.cleanup_dead_servers", "autopilot.min_quorum", "autopilot.repair")
	if got, want := clustersettings.AutopilotOf(n.state.Current()), (clustersettings.Autopilot{
		DeadServerThreshold: time.Hour, LastContactThreshold: 3 * time.Second,
		MaxTrailingLogs: 7, MinQuorum: 3, Repair: true, ServerStabilization: time.Minute,
	}); got != want {
		t.Errorf("after the reset %+v, want %+v", got, want)
	}
}

// The lease is changed in the same step, and answers under the previous one are waited for.
func TestSettingsOfBothKindsAreOneChange(t *testing.T) {
	n := oneNode(t)
	n.putSettings("auth.lease=3s", "autopilot.min_quorum=5")
	n.Log.ExpectTrips(1, 0)
	n.expectSettings("auth.lease=3s", "autopilot.min_quorum=5")
	if got := n.settings().Outstanding; got != 5*time.Second {
		t.Errorf("earlier answers count for %s", got)
	}
}

func TestAValueOutsideItsBoundsIsRefusedAndNothingChanges(t *testing.T) {
	for change, want := range map[string]string{
		"auth.lease=999999999nanos":                        "[999999999nanos] for setting [auth.lease], must be >= [1s]",
		"auth.lease=3600s":                                 "[1h] for setting [auth.lease], must be <= [1m]",
		"auth.lease=1000001micros":                         "[1.000001s] for setting [auth.lease], must be whole milliseconds",
		"auth.available.max_age=-1":                        "[-1] for setting [auth.available.max_age], must be >= [1s]",
		"auth.available.max_age=0":                         "[0s] for setting [auth.available.max_age], must be >= [1s]",
		"auth.available.max_age=25h":                       "[25h] for setting [auth.available.max_age], must be <= [1d]",
		"auth.consistency=strict":                          "[strict] for setting [auth.consistency], must be one of [lease, quorum, available]",
		"auth.consistency=":                                "[] for setting [auth.consistency], must be one of [lease, quorum, available]",
		"autopilot.min_quorum=2":                           "[2] for setting [autopilot.min_quorum], must be >= [3]",
		"autopilot.min_quorum=9999999999":                  "[9999999999] for setting [autopilot.min_quorum], must be <= [1000]",
		"autopilot.min_quorum=1.5":                         "[1.5] for setting [autopilot.min_quorum], must be a whole number",
		"autopilot.max_trailing_logs=0":                    "[0] for setting [autopilot.max_trailing_logs], must be >= [1]",
		"autopilot.max_trailing_logs=1000001":              "[1000001] for setting [autopilot.max_trailing_logs], must be <= [1000000]",
		"autopilot.dead_server_last_contact_threshold=59s": "[59s] for setting [autopilot.dead_server_last_contact_threshold], must be >= [1m]",
		"autopilot.last_contact_threshold=1ms":             "[1ms] for setting [autopilot.last_contact_threshold], must be >= [1s]",
		"autopilot.server_stabilization_time=2h":           "[2h] for setting [autopilot.server_stabilization_time], must be <= [1h]",
		"autopilot.cleanup_dead_servers=yes":               "[yes] for setting [autopilot.cleanup_dead_servers], must be one of [true, false]",
	} {
		t.Run(change, func(t *testing.T) {
			n := oneNode(t)
			_, err := n.PutClusterSettings(t.Context(), n.operator, texts(change, "auth.available.max_age=1h", change))
			if err == nil || err.Error() != "failed to parse value "+want {
				t.Errorf("error %v, want %s", err, want)
			}
			n.Log.ExpectTrips(0, 0)
		})
	}
}

// Answers under the previous settings may be valid for as long as those allowed, whatever
// the new settings are.
func TestAChangeRecordsHowLongEarlierAnswersRemainValid(t *testing.T) {
	for name, c := range map[string]struct {
		previous, change string
		want             time.Duration
	}{
		"of leases":                {"", "auth.lease=1s", 5 * time.Second},
		"of leases, for a longer":  {"", "auth.lease=1m", 5 * time.Second},
		"of leases, for rounds":    {"", "auth.consistency=quorum", 5 * time.Second},
		"of rounds":                {"auth.consistency=quorum", "auth.consistency=lease", 0},
		"of an old state":          {"auth.consistency=available", "auth.consistency=lease", 10 * time.Minute},
		"of a state not so old":    {"auth.consistency=available auth.available.max_age=1s", "auth.consistency=lease", 5 * time.Second},
		"of an age nobody may use": {"auth.available.max_age=1h", "auth.available.max_age=1m", 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			n := oneNode(t)
			n.putSettings(strings.Fields(c.previous)...)
			n.settle()
			n.putSettings(c.change)
			if got := n.settings().Outstanding; got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

func (n *node) settle() {
	n.world.T.Helper()
	if err := n.SettleSettings(n.world.T.Context(), n.settings().Version); err != nil {
		n.world.T.Fatal(err)
	}
}

func TestOnlyTheSettingsThatWereWaitedForAreSettled(t *testing.T) {
	n := oneNode(t)
	n.putSettings("auth.lease=1m")
	first := n.settings().Version
	n.putSettings("auth.lease=2s")
	if err := n.SettleSettings(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	if got := n.settings().Outstanding; got != time.Minute {
		t.Errorf("outstanding is %s, want 1m", got)
	}
	n.settle()
	if got := n.settings().Outstanding; got != 0 {
		t.Errorf("outstanding is %s, want 0", got)
	}
}

func TestSettingsNeedALeader(t *testing.T) {
	n := oneNode(t)
	n.Log.Failure = peer.ErrNoLeader
	if _, err := n.ClusterSettings(t.Context(), n.operator); !errors.Is(err, peer.ErrNoLeader) {
		t.Errorf("unexpected result: %v", err)
	}
	if _, err := n.PutClusterSettings(t.Context(), n.operator, texts("auth.lease=1s")); !errors.Is(err, peer.ErrNoLeader) {
		t.Errorf("changed: %v", err)
	}
	if err := n.SettleSettings(t.Context(), 0); !errors.Is(err, peer.ErrNoLeader) {
		t.Errorf("settled: %v", err)
	}
}

func TestTheLogNamesTheUserWhoChangedTheSettings(t *testing.T) {
	n := oneNode(t)
	n.putSettings("auth.lease=3s")
	if line := n.world.Logged(); !strings.Contains(line, `"auth.lease":"3s"`) || !strings.Contains(line, `"by":"operator"`) {
		t.Error(line)
	}
}

// beforeNext runs f once, when the next entry is about to be carried.
func (w *world) beforeNext(f func()) {
	w.BeforeCommit = func([]byte) {
		w.BeforeCommit = nil
		f()
	}
}

func TestTheSecondOfTwoConcurrentChangesConsidersTheFirst(t *testing.T) {
	n := oneNode(t)
	other := n.world.node()
	n.world.beforeNext(func() { other.putSettings("auth.lease=1m", "auth.available.max_age=1h") })
	n.putSettings("auth.lease=1s")
	n.Log.ExpectTrips(2, 0)
	n.expectSettings("auth.available.max_age=1h", "auth.lease=1s")
	if got := n.settings().Outstanding; got != time.Minute {
		t.Errorf("earlier answers count for %s, want 1m", got)
	}
}

// An earlier identical change may not have reached every node, so the repeated one must
// go through the log too.
func TestAnUnchangedSettingIsStillCommitted(t *testing.T) {
	n := oneNode(t)
	n.putSettings("auth.lease=3s")
	before := n.settings()
	n.Log.ExpectTrips(1, 0)
	n.putSettings("auth.lease=3s")
	n.Log.ExpectTrips(1, 0)
	if after := n.settings(); after != before {
		t.Errorf("%+v became %+v", before, after)
	}
}

func TestARepeatedChangeOfSettingsIsAppliedOnce(t *testing.T) {
	for name, before := range map[string]func([]byte) [][]byte{"not yet carried": clustertest.NotYetCommitted, "carried already": clustertest.AlreadyCommitted} {
		t.Run(name, func(t *testing.T) {
			n := oneNode(t)
			n.world.ForgetNext(before)
			n.putSettings("auth.lease=3s")
			n.expectSettings("auth.lease=3s")
			if got := n.settings().Outstanding; got != 5*time.Second {
				t.Errorf("earlier answers count for %s, want 5s", got)
			}
		})
	}
}

// The first proposal may have been applied and its outcome dropped. If there is no leader
// for the next one, something may still have happened.
func TestARepeatedChangeOfSettingsThatLosesItsLeaderIsUnknown(t *testing.T) {
	n := oneNode(t)
	n.world.ForgetNext(func(entry []byte) [][]byte {
		n.world.BeforeCommit = func([]byte) {
			n.world.BeforeCommit = func([]byte) { n.Log.Failure = peer.ErrNoLeader }
		}
		return clustertest.AlreadyCommitted(entry)
	})
	_, err := n.PutClusterSettings(t.Context(), n.operator, texts("auth.lease=3s"))
	if !errors.Is(err, peer.ErrOutcomeUnknown) {
		t.Errorf("%v", err)
	}
}

// The operation authorizes twice: for any setting, and then for the settings of tokens.
func TestASettingOfTokensNeedsBothPrivilegesUntilItIsProposed(t *testing.T) {
	roles := map[string]string{
		"settings": `["` + account.ActionPutClusterSettings + `"]`,
		"tokens":   `["` + account.ActionPutTokenSettings + `","manage_security"]`,
	}
	for withdrawn, remains := range map[string]string{
		"settings": `["monitor"]`,
		"tokens":   `["` + account.ActionPutTokenSettings + `"]`,
	} {
		t.Run("without "+withdrawn, func(t *testing.T) {
			n := oneNode(t)
			putRole := func(name, cluster string) {
				n.propose(&fsm.PutRole{Role: fsm.Role{Name: name, Descriptor: []byte(`{"cluster":` + cluster + `}`)}})
			}
			for name, cluster := range roles {
				putRole(name, cluster)
			}
			ann, entries := n.user("ann", "settings", "tokens"), -1
			n.Audited.AfterGranting(account.ActionPutTokenSettings, func() {
				putRole(withdrawn, remains)
				entries = n.World.Entries()
			})
			ctx := auth.WithRequest(t.Context(), &auth.Request{ID: "r1"})
			_, err := n.PutClusterSettings(ctx, ann, texts("service_token.max_lifetime=30d"))
			if _, refused := errors.AsType[*auth.PermissionError](err); !refused || n.World.Entries() != entries {
				t.Errorf("got %v and %d log entries, want a refusal and %d", err, n.World.Entries(), entries)
			}
		})
	}
}
