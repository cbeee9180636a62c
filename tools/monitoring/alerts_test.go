package monitoring

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/promql"
)

// story is what Prometheus has scraped, and the alerts that fire then.
type story struct {
	name   string
	alert  string
	series []string
	at     time.Duration
	labels []string // of the alerts that fire; none: it does not fire
}

func stories() []story {
	const node0, node1, node2 = `{instance="node0", job="jeton"}`, `{instance="node1", job="jeton"}`, `{instance="node2", job="jeton"}`
	const ci0, ci1 = `{instance="node0", issuer="ci", job="jeton"}`, `{instance="node1", issuer="ci", job="jeton"}`
	const fetched = "jeton_issuer_keys_fetched_timestamp_seconds"
	const m = time.Minute
	return []story{
		{"no target at all", "JetonNotWatched", []string{`up{job="other"} 1x20`}, 11 * m, []string{`{}`}},
		{"a target that is down is watched", "JetonNotWatched", []string{`up{job="jeton"} 0x20`}, 11 * m, nil},

		{"one node is down", "JetonNodeDown", []string{`up` + node0 + ` 1x20`, `up` + node1 + ` 1x5 0x20`}, 9 * m, []string{node1}},
		{"a node is restarted", "JetonNodeDown", []string{`up` + node0 + ` 1x5 0 1x20`}, 9 * m, nil},
		{"something else is down", "JetonNodeDown", []string{`up{job="other"} 0x20`}, 9 * m, nil},

		{"no node knows a leader", "JetonNoLeader", []string{`jeton_cluster_leader_known` + node0 + ` 1x5 0x9`, `jeton_cluster_leader_known` + node1 + ` 1x5 0x9`}, 8 * m, []string{`{job="jeton"}`}},
		{"an election", "JetonNoLeader", []string{`jeton_cluster_leader_known` + node0 + ` 1x5 0 1x9`}, 8 * m, nil},
		{"one is cut off", "JetonNoLeader", []string{`jeton_cluster_leader_known` + node0 + ` 0x9`, `jeton_cluster_leader_known` + node1 + ` 1x9`}, 8 * m, nil},
		{"the leader of another cluster does not count", "JetonNoLeader", []string{`jeton_cluster_leader_known` + node0 + ` 0x9`, `jeton_cluster_leader_known{instance="a", job="jeton-eu"} 1x9`}, 8 * m, []string{`{job="jeton"}`}},

		{"one is cut off", "JetonNodeWithoutLeader", []string{`jeton_cluster_leader_known` + node0 + ` 0x9`, `jeton_cluster_leader_known` + node1 + ` 1x9`}, 3 * m, []string{node0}},
		{"no node knows a leader", "JetonNodeWithoutLeader", []string{`jeton_cluster_leader_known` + node0 + ` 0x9`, `jeton_cluster_leader_known` + node1 + ` 0x9`}, 3 * m, nil},

		{"two of three are left", "JetonToleranceLost", []string{`jeton_failure_tolerance` + node0 + ` 1x3 0x9`, `jeton_failure_tolerance` + node1 + ` 1x3 0x9`, `jeton_cluster_members{instance="node0", job="jeton", role="voter"} 3x20`}, 7 * m, []string{`{job="jeton"}`}},
		{"a restart", "JetonToleranceLost", []string{`jeton_failure_tolerance` + node0 + ` 1x3 0 1x9`, `jeton_cluster_members{instance="node0", job="jeton", role="voter"} 3x20`}, 7 * m, nil},
		{"one node alone", "JetonToleranceLost", []string{`jeton_failure_tolerance` + node0 + ` 0x20`, `jeton_cluster_members{instance="node0", job="jeton", role="voter"} 1x20`}, 7 * m, nil},

		{"a dead member was removed", "JetonMemberCleanedUp", []string{`jeton_autopilot_removals_total` + node1 + ` 0x5 1x30`, `jeton_autopilot_removals_total` + node0 + ` 0x30`}, 10 * m, []string{node1}},
		{"none was for an hour", "JetonMemberCleanedUp", []string{`jeton_autopilot_removals_total` + node1 + ` 0x5 1x90`}, 80 * m, nil},

		{"a disk stays slow", "JetonMemberSlow", []string{`jeton_member_slow{code="disk_slow", instance="node0", job="jeton", member="node1"} 1x9`, `jeton_member_slow{code="disk_slow", instance="node1", job="jeton", member="node1"} 1x9`}, 3 * m, []string{`{code="disk_slow", job="jeton", member="node1"}`}},
		{"it recovers", "JetonMemberSlow", []string{`jeton_member_slow{code="disk_slow", job="jeton", member="node1"} 1 1 stale`}, 3 * m, nil},
		{"a stalled leader stays", "JetonCommitsStalled", []string{`jeton_member_slow{code="commits_stalled", job="jeton", member="node1"} 1x9`}, 2 * m, []string{`{job="jeton", member="node1"}`}},
		{"it steps down", "JetonCommitsStalled", []string{`jeton_member_slow{code="commits_stalled", job="jeton", member="node1"} 1 stale`}, 2 * m, nil},

		{"an election each minute", "JetonElectionsOften", []string{`jeton_cluster_term` + node0 + ` 2+1x20`, `jeton_cluster_term` + node1 + ` 2+1x20`}, 15 * m, []string{`{job="jeton"}`}},
		{"one election", "JetonElectionsOften", []string{`jeton_cluster_term` + node0 + ` 2x8 3x20`}, 15 * m, nil},

		{"a node has no lease", "JetonNodeWithoutLease", []string{`jeton_lease_remaining_seconds` + node0 + ` 0x9`, `jeton_lease_remaining_seconds` + node1 + ` 4.7x9`, `jeton_consistency_mode{instance="node0", job="jeton", mode="quorum"} 0x9`}, 3 * m, []string{node0}},
		{"no lease in the mode available", "JetonNodeWithoutLease", []string{`jeton_lease_remaining_seconds` + node0 + ` 0x9`, `jeton_consistency_mode{instance="node0", job="jeton", mode="available"} 1x9`}, 3 * m, []string{node0}},
		{"quorum knows no leases", "JetonNodeWithoutLease", []string{`jeton_lease_remaining_seconds` + node0 + ` 0x9`, `jeton_consistency_mode{instance="node0", job="jeton", mode="quorum"} 1x9`}, 3 * m, nil},
		{"a lease is lost and comes back", "JetonNodeWithoutLease", []string{`jeton_lease_remaining_seconds` + node0 + ` 4x2 0 4x9`}, 4 * m, nil},

		{"one outcome was unknown", "JetonBarrierTimeouts", []string{`jeton_barrier_timeouts_total` + node0 + ` 0x5 1x9`, `jeton_barrier_timeouts_total` + node1 + ` 0x20`}, 8 * m, []string{node0}},
		{"it ends after ten minutes", "JetonBarrierTimeouts", []string{`jeton_barrier_timeouts_total` + node0 + ` 0x5 1x30`}, 20 * m, nil},

		{"each waits for a lease", "JetonTakeAwaysWait", []string{`jeton_barriers_total` + node0 + ` 0+1x30`, `jeton_barrier_seconds_total` + node0 + ` 0+5x30`}, 10 * m, []string{node0}},
		{"only the first waits", "JetonTakeAwaysWait", []string{`jeton_barriers_total` + node0 + ` 0x5 1x30`, `jeton_barrier_seconds_total` + node0 + ` 0x5 5x30`}, 12 * m, nil},
		{"none waits long", "JetonTakeAwaysWait", []string{`jeton_barriers_total` + node0 + ` 0+9x30`, `jeton_barrier_seconds_total` + node0 + ` 0+0.1x30`}, 12 * m, nil},
		{"there are none", "JetonTakeAwaysWait", []string{`jeton_barriers_total` + node0 + ` 7x30`, `jeton_barrier_seconds_total` + node0 + ` 35x30`}, 12 * m, nil},

		{"a guard is cut off", "JetonServiceOnOutageTime", []string{`jeton_outage_remaining_seconds{at="guard", job="jeton", service="shop/catalog"} 3600-60x20`}, 3 * m, []string{`{job="jeton", service="shop/catalog"}`}},
		{"a service has only chosen one", "JetonServiceOnOutageTime", []string{`jeton_outage_seconds{job="jeton", service="shop/catalog"} 3600x20`}, 3 * m, nil},

		{"the last guard is gone", "JetonServiceWithoutGuard", []string{`jeton_service_without_guard{instance="node0", job="jeton", service="shop/orders"} _ 1x9`, `jeton_service_without_guard{instance="node1", job="jeton", service="shop/orders"} _ 1x9`}, 5 * m, []string{`{job="jeton", service="shop/orders"}`}},
		{"its pod is replaced", "JetonServiceWithoutGuard", []string{`jeton_service_without_guard{instance="node0", job="jeton", service="shop/orders"} _ 1 stale`}, 5 * m, nil},

		{"a service no longer admits a proxy", "JetonProxyPortNotReady", []string{`jeton_proxy_port_ready{instance="web-1", job="proxies", service="shop/orders"} 1x2 0x9`}, 6 * m, []string{`{instance="web-1", job="proxies", service="shop/orders"}`}},
		{"a proxy's calls get 502", "JetonProxyPortFailing", []string{`jeton_proxy_port_failing{instance="web-1", service="shop/orders"} 0 1x20`, `jeton_proxy_requests_total{instance="web-1", service="shop/orders", result="service_unreachable"} 0+1x21`}, 8 * m, []string{`{instance="web-1", service="shop/orders"}`}},
		{"one call failed, and none followed", "JetonProxyPortFailing", []string{`jeton_proxy_port_failing{instance="web-1", service="shop/orders"} 0 1x20`, `jeton_proxy_requests_total{instance="web-1", service="shop/orders", result="service_unreachable"} 0 1x20`}, 8 * m, nil},
		{"a proxy starts", "JetonProxyPortNotReady", []string{`jeton_proxy_port_ready{instance="web-1", job="proxies", service="shop/orders"} 0 1x9`}, 3 * m, nil},

		{"a service is down", "JetonGuardUpstreamFailing", []string{`jeton_guard_upstream_failing{instance="web-1", job="guards"} 0 1x9`}, 4 * m, []string{`{instance="web-1", job="guards"}`}},
		{"a service restarts", "JetonGuardUpstreamFailing", []string{`jeton_guard_upstream_failing{instance="web-1", job="guards"} 0 1 0x9`}, 4 * m, nil},

		{"a guard reaches no node", "JetonGuardNotReady", []string{`jeton_guard_ready{instance="web-1", job="guards"} 1x2 0x9`, `jeton_guard_ready{instance="web-2", job="guards"} 1x12`}, 6 * m, []string{`{instance="web-1", job="guards"}`}},
		{"a guard starts", "JetonGuardNotReady", []string{`jeton_guard_ready{instance="web-1", job="guards"} 0 1x9`}, 3 * m, nil},

		{"a guard was late", "JetonGuardDelaysRevocations", []string{`jeton_guard_delays_total` + node0 + ` 0x5 1x30`, `jeton_guard_delays_total` + node1 + ` 0x30`}, 8 * m, []string{node0}},
		{"it has been on time since", "JetonGuardDelaysRevocations", []string{`jeton_guard_delays_total` + node0 + ` 0x5 1x30`}, 25 * m, nil},

		{"a flood from one address", "JetonSheds", []string{`jeton_sheds_total{instance="node0", job="jeton", limit="source"} 0+60x20`, `jeton_sheds_total{instance="node0", job="jeton", limit="node"} 0x20`}, 9 * m, []string{`{instance="node0", job="jeton", limit="source"}`}},
		{"a burst", "JetonSheds", []string{`jeton_sheds_total{instance="node0", job="jeton", limit="source"} 0x3 9x20`}, 12 * m, nil},

		{"a CPU limit throttles a node", "JetonNodeLate", []string{`jeton_stalled_seconds_total` + node0 + ` 0+30x20`, `jeton_stalled_seconds_total` + node1 + ` 0+1x20`}, 9 * m, []string{node0}},
		{"a node sheds checks", "JetonNodeLate", []string{`jeton_overload_sheds_total{instance="node0", job="jeton", class="check"} 0+60x20`}, 9 * m, []string{node0}},
		{"a node was paused once", "JetonNodeLate", []string{`jeton_stalled_seconds_total` + node0 + ` 0x3 4x20`, `jeton_overload_sheds_total{instance="node0", job="jeton", class="check"} 0x3 9x20`}, 9 * m, nil},

		{"callers get a 503", "JetonUndecided", []string{`jeton_authentications_total{instance="node0", job="jeton", outcome="undecided", read="none"} 1+9x20`}, 9 * m, []string{node0}},
		{"callers are refused", "JetonUndecided", []string{`jeton_authentications_total{instance="node0", job="jeton", outcome="refused", read="round"} 1+9x20`}, 9 * m, nil},

		{"a tenth are errors", "JetonServerErrors", []string{`jeton_http_requests_total{instance="node0", job="jeton", code="2xx"} 0+90x30`, `jeton_http_requests_total{instance="node0", job="jeton", code="5xx"} 0+10x30`}, 15 * m, []string{node0}},
		{"a hundredth are errors", "JetonServerErrors", []string{`jeton_http_requests_total{instance="node0", job="jeton", code="2xx"} 0+99x30`, `jeton_http_requests_total{instance="node0", job="jeton", code="5xx"} 0+1x30`}, 15 * m, nil},
		{"guards renew their leases meanwhile", "JetonServerErrors", []string{`jeton_http_requests_total{instance="node0", job="jeton", code="2xx", route="/_jeton/service/:namespace/:name/_lease"} 0+9000x30`, `jeton_http_requests_total{instance="node0", job="jeton", code="5xx"} 0+10x30`}, 15 * m, []string{node0}},
		{"no requests", "JetonServerErrors", []string{`jeton_http_requests_total{instance="node0", job="jeton", code="5xx"} 10x30`}, 15 * m, nil},

		{"the clocks went apart once", "JetonClockAnomalies", []string{`jeton_clock_anomalies_total` + node2 + ` 0x5 1x30`}, 20 * m, []string{node2}},
		{"the clocks went apart before this process", "JetonClockAnomalies", []string{`jeton_clock_anomalies_total` + node2 + ` 3x2 0x30`}, 20 * m, nil},

		{"another cluster keeps connecting", "JetonSecondCluster", []string{`jeton_other_cluster_seen` + node2 + ` 1x30`}, 5 * m, []string{node2}},
		{"another cluster connected once", "JetonSecondCluster", []string{`jeton_other_cluster_seen` + node2 + ` 0x3 1 0x30`}, 5 * m, nil},
		{"a clock is an hour behind", "JetonClockDiffers", []string{`jeton_clock_offset_seconds` + node2 + ` -3600x30`}, 5 * m, []string{node2}},
		{"a clock is a second ahead", "JetonClockDiffers", []string{`jeton_clock_offset_seconds` + node2 + ` 1x30`}, 5 * m, nil},

		{"one alert for all nodes", "JetonTokensExpire", []string{`jeton_service_tokens_rotation_due{instance="node0", job="jeton"} 2x30`, `jeton_service_tokens_rotation_due{instance="node1", job="jeton"} 2x10 0 2x20`}, 20 * m, []string{`{job="jeton"}`}},
		{"made for four hours", "JetonTokensExpire", []string{`jeton_service_tokens_rotation_due{instance="node0", job="jeton"} 0x30`, `jeton_service_tokens_expiring{instance="node0", job="jeton", within="7d"} 1x30`}, 20 * m, nil},
		{"due for rotation", "JetonTokensExpire", []string{`jeton_service_tokens_rotation_due{instance="node0", job="jeton"} 1x30`}, 20 * m, []string{`{job="jeton"}`}},
		{"weeks are left", "JetonTokensExpire", []string{`jeton_service_tokens_rotation_due{instance="node0", job="jeton"} 0x30`, `jeton_service_tokens_expiring{instance="node0", job="jeton", within="30d"} 2x30`}, 20 * m, nil},
		{"they were renewed", "JetonTokensExpire", []string{`jeton_service_tokens_rotation_due{instance="node0", job="jeton"} 2x20 0x9`}, 25 * m, nil},

		{"a disk was copied", "JetonTokenHasTwoHolders", []string{`jeton_service_token_second_holder{instance="node0", job="jeton", token="shop/web/host1", renewed_from="192.0.2.1:1", refused_from="192.0.2.2:2"} 1x30`}, 2 * m, []string{`{job="jeton", refused_from="192.0.2.2:2", renewed_from="192.0.2.1:1", token="shop/web/host1"}`}},
		{"the token was rotated", "JetonTokenHasTwoHolders", []string{`jeton_service_token_second_holder{instance="node0", job="jeton", token="shop/web/host1", renewed_from="192.0.2.1:1", refused_from="192.0.2.2:2"} 1x5`}, 20 * m, nil},

		{"a job sends an expired token", "JetonExpiredTokenInUse", []string{`jeton_service_token_expired_in_use{instance="node0", job="jeton", account="shop/job", token="nightly"} 1x10`}, 2 * m, []string{`{account="shop/job", job="jeton", token="nightly"}`}},
		{"it was renewed", "JetonExpiredTokenInUse", []string{`jeton_service_token_expired_in_use{instance="node0", job="jeton", account="shop/job", token="nightly"} 1x3 stale`}, 6 * m, nil},

		{"a program has the old value", "JetonOldValueExpires", []string{`jeton_service_token_old_values_expiring{instance="node0", job="jeton", within="7d"} 1x30`}, 6 * m, []string{`{job="jeton"}`}},
		{"it got the new one", "JetonOldValueExpires", []string{`jeton_service_token_old_values_expiring{instance="node0", job="jeton", within="7d"} 1x20 0x9`}, 25 * m, nil},

		{"an issuer is down", "JetonIssuerKeysOld", []string{fetched + ci0 + ` 60x90`, `jeton_issuer_keys` + ci0 + ` 2x90`}, 70 * m, []string{`{issuer="ci", job="jeton"}`}},
		{"one node is cut off", "JetonIssuerKeysOld", []string{fetched + ci0 + ` 60x90`, fetched + ci1 + ` 0+60x90`, `jeton_issuer_keys` + ci0 + ` 2x90`}, 70 * m, nil},
		{"the other alert says more", "JetonIssuerKeysOld", []string{fetched + ci0 + ` 0x90`, `jeton_issuer_keys` + ci0 + ` 0x90`}, 70 * m, nil},
		{"the keys are stale", "JetonIssuerWithoutKeys", []string{`jeton_issuer_keys` + ci0 + ` 2x3 0x20`, `jeton_issuer_keys` + ci1 + ` 2x3 0x20`}, 12 * m, []string{`{issuer="ci", job="jeton"}`}},
		{"a new issuer", "JetonIssuerWithoutKeys", []string{`jeton_issuer_keys` + ci0 + ` 0 2x20`}, 6 * m, nil},

		{"a namespace fills up", "JetonBudgetNearlyUsed", []string{`jeton_budget_used_bytes{job="jeton",budget="shop",of="stored"} 80x20`, `jeton_budget_limit_bytes{job="jeton",of="stored"} 100x20`}, 10 * m, []string{`{budget="shop", job="jeton", of="stored"}`}},
		{"a namespace has room", "JetonBudgetNearlyUsed", []string{`jeton_budget_used_bytes{job="jeton",budget="shop",of="stored"} 79x20`, `jeton_budget_limit_bytes{job="jeton",of="stored"} 100x20`, `jeton_budget_limit_bytes{job="jeton",of="logins"} 50x20`}, 10 * m, nil},

		{"a disk fills up", "JetonDiskLow", []string{`jeton_disk_low` + node0 + ` 0x20`, `jeton_disk_low` + node1 + ` 0x3 1x20`}, 10 * m, []string{node1}},
		{"the state passes a third of one node's memory", "JetonMemoryLow", []string{`jeton_memory_low` + node0 + ` 0x20`, `jeton_memory_low` + node1 + ` 0x3 1x20`, `jeton_memory_full` + node1 + ` 0x24`}, 10 * m, []string{node1}},
		{"a full node has the other alert", "JetonMemoryLow", []string{`jeton_memory_low` + node0 + ` 1x20`, `jeton_memory_full` + node0 + ` 1x20`}, 10 * m, nil},
		{"the state fills one node's memory", "JetonMemoryFull", []string{`jeton_memory_full` + node0 + ` 0x20`, `jeton_memory_full` + node1 + ` 0x3 1x20`}, 10 * m, []string{node1}},
		{"an account was deleted at once", "JetonMemoryFull", []string{`jeton_memory_full` + node0 + ` 0x9 1 0x9`}, 10 * m, nil},
		{"a snapshot takes room for a moment", "JetonDiskLow", []string{`jeton_disk_low` + node0 + ` 0x8 1 1 0x9`}, 10 * m, nil},

		{"a node has repaired itself", "JetonNodeRepaired", []string{`jeton_repair_timestamp_seconds` + node0 + ` 0x20`, `jeton_repair_timestamp_seconds` + node1 + ` 0x5 330x20`}, 10 * m, []string{node1}},
		{"it was restarted right afterwards", "JetonNodeRepaired", []string{`jeton_repair_timestamp_seconds` + node1 + ` 0x5 330 0x20`}, 10 * m, []string{node1}},
		{"that was over an hour ago", "JetonNodeRepaired", []string{`jeton_repair_timestamp_seconds` + node1 + ` 0x5 330x90`}, 70 * m, nil},
		{"it repairs itself again", "JetonNodeRepaired", []string{`jeton_repair_timestamp_seconds` + node1 + ` 0x5 330x74 4830x20`}, 85 * m, []string{node1}},

		{"damage remains", "JetonNodeDamaged", []string{`jeton_damaged` + node0 + ` 0x20`, `jeton_damaged` + node1 + ` 0x3 1x20`}, 8 * m, []string{node1}},
		{"a repair takes a minute", "JetonNodeDamaged", []string{`jeton_damaged` + node1 + ` 0x6 1 1 0x9`}, 8 * m, nil},
		{"one alert for all who report it", "JetonMemberNotRepaired", []string{`jeton_cluster_members_damaged` + node0 + ` 0x3 1x20`, `jeton_cluster_members_damaged` + node1 + ` 0x3 1x20`}, 8 * m, []string{`{job="jeton"}`}},
		{"the member was replaced", "JetonMemberNotRepaired", []string{`jeton_cluster_members_damaged` + node0 + ` 1x5 0x9`}, 8 * m, nil},

		{"root owns the data", "JetonRestartBlocked", []string{`jeton_restart_blocked` + node2 + ` 0x3 1x20`}, 8 * m, []string{node2}},
		{"the owner was restored", "JetonRestartBlocked", []string{`jeton_restart_blocked` + node2 + ` 1x5 0x9`}, 8 * m, nil},
		{"a line is invalid", "JetonFileInvalid", []string{`jeton_file_invalid{file="users", instance="node0", job="jeton"} 0x3 1x20`}, 8 * m, []string{`{file="users", instance="node0", job="jeton"}`}},
		{"the line was corrected", "JetonFileInvalid", []string{`jeton_file_invalid{file="users", instance="node0", job="jeton"} 1x5 0x9`}, 8 * m, nil},

		{"one node's state differs", "JetonStateDiffers", []string{`jeton_state_differs` + node0 + ` 0x20`, `jeton_state_differs` + node2 + ` 0x3 1x20`}, 8 * m, []string{node2}},
		{"the states agree again", "JetonStateDiffers", []string{`jeton_state_differs` + node2 + ` 1x5 0x9`}, 8 * m, nil},

		{"backups fail", "JetonBackupOld", []string{`jeton_backup_interval_seconds` + node0 + ` 60x30`, `jeton_backup_last_success_timestamp_seconds` + node0 + ` 0x30`}, 20 * m, []string{node0}},
		{"backups continue", "JetonBackupOld", []string{`jeton_backup_interval_seconds` + node0 + ` 60x30`, `jeton_backup_last_success_timestamp_seconds` + node0 + ` 0+60x30`}, 20 * m, nil},
		{"no backups are wanted", "JetonBackupOld", []string{`jeton_backup_interval_seconds` + node0 + ` 0x30`, `jeton_backup_last_success_timestamp_seconds` + node0 + ` 0x30`}, 20 * m, nil},
		{"events of the audit log are lost", "JetonAuditEventsDropped", []string{`jeton_audit_dropped_total` + node2 + ` 0x5 7x30`}, 10 * m, []string{node2}},
		{"events of the audit log were lost before", "JetonAuditEventsDropped", []string{`jeton_audit_dropped_total` + node2 + ` 7x30`}, 25 * m, nil},
		{"the audit log cannot be written", "JetonAuditWriteErrors", []string{`jeton_audit_write_errors_total` + node0 + ` 0+60x30`}, 10 * m, []string{node0}},
		{"the audit log can be written again", "JetonAuditWriteErrors", []string{`jeton_audit_write_errors_total` + node0 + ` 0 9x40`}, 30 * m, nil},

		{"commits are slow", "JetonCommitsSlow", []string{`raft_commitTime_sum` + node0 + ` 0+30000x30`, `raft_commitTime_count` + node0 + ` 0+100x30`}, 20 * m, []string{node0}},
		{"commits are quick", "JetonCommitsSlow", []string{`raft_commitTime_sum` + node0 + ` 0+3000x30`, `raft_commitTime_count` + node0 + ` 0+100x30`}, 20 * m, nil},
		{"nothing is committed", "JetonCommitsSlow", []string{`raft_commitTime_sum` + node0 + ` 5x30`, `raft_commitTime_count` + node0 + ` 1x30`}, 20 * m, nil},
		{"the leader hears little", "JetonLeaderLosesContact", []string{`raft_leader_lastContact{quantile="0.99",` + node0[1:] + ` 800x30`}, 15 * m, []string{node0}},
		{"an idle leader hears enough", "JetonLeaderLosesContact", []string{`raft_leader_lastContact{quantile="0.99",` + node0[1:] + ` 550x30`}, 15 * m, nil},

		{"clients want more connections than there are", "JetonClientsEvicted", []string{`jeton_http_evictions_total{instance="node0", job="jeton", of="connection"} 0+60x20`, `jeton_http_evictions_total{instance="node0", job="jeton", of="request"} 0x20`}, 9 * m, []string{node0}},
		{"clients make room once", "JetonClientsEvicted", []string{`jeton_http_evictions_total{instance="node0", job="jeton", of="connection"} 0x3 9x20`}, 12 * m, nil},

		{"files run out", "JetonFewFilesLeft", []string{`process_open_fds` + node0 + ` 900x30`, `process_max_fds` + node0 + ` 1000x30`}, 11 * m, []string{node0}},
		{"files of others run out", "JetonFewFilesLeft", []string{`process_open_fds{job="other"} 900x30`, `process_max_fds{job="other"} 1000x30`}, 11 * m, nil},

		{"a week is left", "JetonCertificateExpires", []string{`jeton_certificate_expiry_timestamp_seconds{instance="node0", job="jeton", kind="http"} 604800x30`, `jeton_certificate_expiry_timestamp_seconds{instance="node0", job="jeton", kind="node"} 9000000x30`}, 11 * m, []string{`{instance="node0", job="jeton", kind="http"}`}},
		{"months are left", "JetonCertificateExpires", []string{`jeton_certificate_expiry_timestamp_seconds{instance="node0", job="jeton", kind="node"} 9000000x30`}, 11 * m, nil},

		{"a clock was ahead", "JetonCertificateNotValidYet", []string{`jeton_certificate_not_before_timestamp_seconds{instance="node0", job="jeton", kind="ca"} 9000000x30`, `jeton_certificate_not_before_timestamp_seconds{instance="node0", job="jeton", kind="node"} 0x30`}, 5 * m, []string{`{instance="node0", job="jeton", kind="ca"}`}},
		{"the clocks were right", "JetonCertificateNotValidYet", []string{`jeton_certificate_not_before_timestamp_seconds{instance="node0", job="jeton", kind="ca"} 0x30`}, 5 * m, nil},

		{"each attempt fails", "JetonCertificateRenewalFails", []string{`jeton_certificate_renewal_failures_total` + node0 + ` 0+1x60`}, 25 * m, []string{node0}},
		{"one attempt failed", "JetonCertificateRenewalFails", []string{`jeton_certificate_renewal_failures_total` + node0 + ` 0x5 1x60`}, 25 * m, nil},

		{"new files are rubbish", "JetonTLSFilesBad", []string{`jeton_tls_files_bad{files="certificate", instance="node0", job="jeton"} 0x3 1x20`}, 9 * m, []string{`{files="certificate", instance="node0", job="jeton"}`}},
		{"they were fixed", "JetonTLSFilesBad", []string{`jeton_tls_files_bad{files="certificate", instance="node0", job="jeton"} 0x3 1x2 0x20`}, 9 * m, nil},

		{"a node is down", "JetonCARotationWaits", []string{`jeton_ca_rotation_stage{instance="node0", job="jeton", stage="trusting"} 0x2 1x30`, `jeton_ca_rotation_stage{instance="node1", job="jeton", stage="trusting"} 0x2 1x30`}, 15 * m, []string{`{job="jeton"}`}},
		{"it is prepared", "JetonCARotationWaits", []string{`jeton_ca_rotation_stage{instance="node0", job="jeton", stage="prepared"} 1x30`, `jeton_ca_rotation_stage{instance="node0", job="jeton", stage="trusting"} 0x30`}, 15 * m, nil},
	}
}

func TestAlertsFireWhenTheyShouldAndOnlyThen(t *testing.T) {
	rules := theRules(t)
	for _, s := range stories() {
		t.Run(s.alert+"/"+s.name, func(t *testing.T) {
			for _, r := range rules {
				if r.Alert != s.alert {
					continue
				}
				alerts := newPrometheus(t, s.series).firing(t, r, s.at)
				if got := labelsOf(alerts); !slices.Equal(got, s.labels) {
					t.Errorf("after %s it fires for %v, want %v", s.at, got, s.labels)
				}
				for _, a := range alerts {
					for name, text := range r.Annotations {
						t.Logf("%s: %s", name, expand(t, text, a))
					}
				}
				return
			}
			t.Error("there is no such alert")
		})
	}
}

func labelsOf(alerts promql.Vector) (out []string) {
	for _, a := range alerts {
		out = append(out, a.Metric.String())
	}
	return out
}

func TestEveryAlertHasAStoryInWhichItFiresAndOneInWhichItDoesNot(t *testing.T) {
	for _, r := range theRules(t) {
		for _, fires := range []bool{true, false} {
			if !slices.ContainsFunc(stories(), func(s story) bool { return s.alert == r.Alert && len(s.labels) > 0 == fires }) {
				t.Errorf("%s has no story with firing %v", r.Alert, fires)
			}
		}
	}
}

var alertName = regexp.MustCompile(`^Jeton[A-Z][A-Za-z]+$`)

func TestEveryAlertSaysWhatItIsHowBadAndWhatToDo(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range theRules(t) {
		if !alertName.MatchString(r.Alert) || seen[r.Alert] {
			t.Errorf("the name %q is invalid, or used twice", r.Alert)
		}
		seen[r.Alert] = true
		if r.For < 1 {
			t.Errorf("%s does not wait: one lost scrape would page somebody", r.Alert)
		}
		if s := r.Labels["severity"]; s != "critical" && s != "warning" {
			t.Errorf("%s has the severity %q", r.Alert, s)
		}
		if r.Annotations["summary"] == "" || r.Annotations["description"] == "" {
			t.Errorf("%s has no summary or no description", r.Alert)
		}
	}
}

// runbooks is the page that the alerts link to, from the root of the repository.
const runbooks = "docs/operate/runbooks.md"

// runbookStart matches the heading of an alert's section, and the line with the alert's name and severity.
var runbookStart = regexp.MustCompile("(?m)^#+ (Jeton\\w*)\\n+(?:- Alert `(\\w+)` \\((\\w+)\\))?")

func TestAlertsAndRunbooksMatch(t *testing.T) {
	page, err := os.ReadFile("../../" + runbooks)
	if err != nil {
		t.Fatal(err)
	}
	severities := map[string]string{}
	for _, match := range runbookStart.FindAllStringSubmatch(string(page), -1) {
		if _, seen := severities[match[1]]; seen {
			t.Errorf("%s has two sections %s", runbooks, match[1])
		}
		if match[2] != match[1] {
			t.Errorf("the section %s of %s does not begin with its alert", match[1], runbooks)
		}
		severities[match[1]] = match[3]
	}
	for _, r := range theRules(t) {
		if got, want := r.Annotations["runbook_url"], runbooks+"#"+strings.ToLower(r.Alert); got != want {
			t.Errorf("%s has the runbook_url %q, want %q", r.Alert, got, want)
		}
		if got, want := r.Annotations["runbook_command"], "jeton docs "+r.Alert; got != want {
			t.Errorf("%s has the runbook_command %q, want %q", r.Alert, got, want)
		}
		if got, found := severities[r.Alert]; !found {
			t.Errorf("%s has no section %s", runbooks, r.Alert)
		} else if want := r.Labels["severity"]; got != want {
			t.Errorf("%s gives %s the severity %q, want %q", runbooks, r.Alert, got, want)
		}
		delete(severities, r.Alert)
	}
	for name := range severities {
		t.Errorf("%s has a section %s, but there is no such alert", runbooks, name)
	}
}
