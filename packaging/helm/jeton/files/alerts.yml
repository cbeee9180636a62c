# Rules for Prometheus; docs/operate/monitoring.md says how to use them.
# One job scrapes the nodes of one cluster, and its name begins with "jeton".
groups:
  - name: jeton
    rules:
      - alert: JetonNotWatched
        expr: absent(up{job=~"jeton.*"})
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Prometheus scrapes no Jeton node
          description: >-
            None of these alerts can fire. Add a job whose name begins with
            "jeton", with every node as a target.

      - alert: JetonNodeDown
        expr: up{job=~"jeton.*"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus"
          description: >-
            Prometheus' list of targets shows the reason. After 401 or 403,
            correct the credentials of the scrape, which needs the privilege
            monitor; after 503, use a user from the node's files. Otherwise
            start the node. If its disk is lost, replace the node as
            docs/operate/recovery.md says. If it was removed from the cluster, remove
            the target.

      - alert: JetonNoLeader
        expr: max by (job) (jeton_cluster_leader_known) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No node of {{ $labels.job }} knows a leader"
          description: >-
            Writes fail, and soon logins too, except with credentials from a
            node's own files. More than half of the voters must reach each other
            on the cluster port: start those that are down, then check the
            network and the clocks. The nodes' logs say why elections fail.

      - alert: JetonNodeWithoutLeader
        expr: jeton_cluster_leader_known == 0 and on (job) max by (job) (jeton_cluster_leader_known) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} knows no leader, others do"
          description: >-
            Writes at this node fail, and logins too once its lease has expired.
            Route clients by /readyz. Check its log, and the network between its
            cluster port and the others, in both directions.

      - alert: JetonToleranceLost
        expr: >-
          max by (job) (jeton_failure_tolerance) == 0
          and on (job) max by (job) (jeton_cluster_members{role="voter"}) >= 3
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} stops when one more node fails"
          description: >-
            "jeton node list" shows which member is silent, unwell or behind.
            Start it, fix its network, or replace it if it is lost.

      - alert: JetonSecondCluster
        expr: jeton_other_cluster_seen == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is in contact with a node of another cluster"
          description: >-
            A node that lost its data may have started a second cluster, which
            refuses valid tokens. "jeton status" names the node. Confirm that it
            is the empty one, as "A second cluster" in docs/operate/recovery.md says.

      - alert: JetonMemberCleanedUp
        expr: increase(jeton_autopilot_removals_total[1h]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} removed a dead member of {{ $labels.job }}"
          description: >-
            The member was unreachable for
            autopilot.dead_server_last_contact_threshold; the leader's log names
            it. Add a new node in its place. The old machine can join again only
            with an empty path.data.

      - alert: JetonElectionsOften
        expr: max by (job) (changes(jeton_cluster_term[15m])) > 3
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The leader of {{ $labels.job }} keeps changing"
          description: >-
            Each election stops writes for a moment and may delay revocations.
            Look for an overloaded leader, a node that restarts in a loop, and
            packet loss.

      - alert: JetonNodeWithoutLease
        expr: jeton_lease_remaining_seconds == 0 unless on (job, instance) jeton_consistency_mode{mode="quorum"} == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} holds no lease"
          description: >-
            It asks the leader for each login, or cannot decide any. If
            /readyz?verbose fails there, check the leader and the network. If it
            passes, watch jeton_state_index and jeton_clock_anomalies_total: the
            node is behind, or its clock jumps. Restart it if neither changes.

      - alert: JetonBarrierTimeouts
        expr: increase(jeton_barrier_timeouts_total[10m]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} could not confirm that a revocation is in force everywhere"
          description: >-
            Somebody who deleted or disabled something got a 500
            outcome_unknown_exception: an unreachable member may have accepted
            it until its lease expired. Repeat the request. Keep auth.lease
            shorter than request.timeout, and find the member with "jeton node
            list".

      - alert: JetonTakeAwaysWait
        expr: >-
          rate(jeton_barrier_seconds_total[15m]) / rate(jeton_barriers_total[15m]) > 1
          and increase(jeton_barriers_total[15m]) > 1.5
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Revocations wait {{ $value | humanizeDuration }} at {{ $labels.instance }}"
          description: >-
            They wait for the lease of an unreachable member. "jeton node list"
            shows it: start it, fix its network, or remove it with "jeton node
            remove". If all members are well, see JetonGuardDelaysRevocations.

      - alert: JetonServiceOnOutageTime
        expr: min by (job, service) (jeton_outage_remaining_seconds)
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.service }} may run on its outage time, which ends in {{ $value | humanizeDuration }}"
          description: >-
            A node or a guard reaches no majority, or a guard has crashed. Until
            that time ends, known callers pass there, even if they are revoked
            meanwhile. Afterwards they get a 503. "jeton status" names the nodes
            and guards that are missing: start them, or repair the network. If a
            guard is dead, run "jeton fleet forget".

      - alert: JetonServiceWithoutGuard
        expr: max by (job, service) (jeton_service_without_guard) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The last guard of {{ $labels.service }} has vanished without shutting down"
          description: >-
            "jeton status" names its host. Start it, or read in its log why no
            node accepts it. If the service no longer needs a guard, run "jeton
            fleet forget".

      - alert: JetonProxyPortNotReady
        expr: jeton_proxy_port_ready == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The proxy {{ $labels.instance }} cannot call {{ $labels.service }}"
          description: >-
            Its callers get a 502 or a 503. The proxy's log says why: check that
            it reaches a node, that its token or trust is still valid, and that
            the service has a url and a rule for its account.

      - alert: JetonGuardNotReady
        expr: jeton_guard_ready == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The guard {{ $labels.instance }} is not ready"
          description: >-
            Its callers get a 503. The guard's log says why: check that it
            reaches a node, and that its own token or trust is still valid.
            "jeton service show" lists the guards that are connected.

      - alert: JetonGuardDelaysRevocations
        expr: increase(jeton_guard_delays_total[15m]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A guard at {{ $labels.instance }} has delayed revocations"
          description: >-
            It confirmed late or never that it had dropped a credential, so the
            revocation waited for up to two seconds. Search the node's log for
            "a guard has delayed revocations", which names the guard. After a
            single crash, nothing needs doing. Otherwise check whether the guard
            lacks CPU or is cut off.

      - alert: JetonSheds
        expr: rate(jeton_sheds_total[5m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} answers callers with a 503"
          description: >-
            Too many passwords and file tokens wait to be checked, from one
            address (limit="source") or in all (limit="node"): here {{
            $labels.limit }}. Usually somebody is guessing passwords. Find the
            sender in the audit log and block it before it reaches the nodes.

      - alert: JetonUndecided
        expr: sum by (job, instance) (rate(jeton_authentications_total{outcome="undecided"}[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot decide who some callers are"
          description: >-
            They get a 503 and try again. Either the node reaches no leader in
            time, or too many callers wait: see /readyz?verbose at the node and
            the alerts about leaders, leases and sheds.

      # The renewals of many guards would hide the errors of other requests.
      - alert: JetonServerErrors
        expr: >-
          sum by (job, instance) (rate(jeton_http_requests_total{code="5xx", route!~".*/_lease"}[5m]))
          / sum by (job, instance) (rate(jeton_http_requests_total{route!~".*/_lease"}[5m])) > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the answers of {{ $labels.instance }} are server errors"
          description: >-
            First follow any alert about the leader or leases. Otherwise
            jeton_http_requests_total shows the routes, and the node's log the
            errors.

      - alert: JetonClockAnomalies
        expr: increase(jeton_clock_anomalies_total[1h]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.instance }} jumped"
          description: >-
            The machine is frozen at times, for a snapshot or a migration, or
            its clock is set by hand. Let NTP adjust the clock in small steps.
            If a machine must be frozen together with its clock, set
            auth.consistency to quorum: see docs/internals/consistency.md.

      - alert: JetonClockDiffers
        expr: abs(jeton_clock_offset_seconds) > 10
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}"
          description: >-
            Synchronise the clocks with NTP. While a majority of the voters
            agrees, the node uses their time: see docs/operate/clocks.md.

      - alert: JetonAuditEventsDropped
        expr: increase(jeton_audit_dropped_total[15m]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} dropped {{ $value | humanize }} events of the audit log"
          description: >-
            They are lost; lines with event.action events_dropped have the
            period. The disk of path.logs is full, hangs or is too slow, or
            nobody reads a pipe there. The node's log has the error, if any.

      - alert: JetonAuditWriteErrors
        expr: increase(jeton_audit_write_errors_total[15m]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log"
          description: >-
            Events wait, and are dropped when there are too many. The node's log
            has the error; usually the disk of path.logs is full or the
            directory has the wrong owner. The node retries each second and
            needs no restart.

      - alert: JetonCommitsSlow
        expr: rate(raft_commitTime_sum[5m]) / rate(raft_commitTime_count[5m]) > 250
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Commits at {{ $labels.instance }} take {{ $value | humanize }} ms on average"
          description: >-
            Every change waits that long. raft_boltdb_storeLogs shows the disk's
            share, and jeton_bbolt_freelist_bytes whether the log file has
            become slow. The rest is the network to the other voters.

      - alert: JetonLeaderLosesContact
        expr: max without (quantile) (avg_over_time((raft_leader_lastContact{quantile="0.99"} >= 0)[5m:1m])) > 650
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The leader {{ $labels.instance }} often hears nothing from a follower for {{ $value | humanize }} ms"
          description: >-
            If it loses the majority, there is an election. Check the network
            between the nodes and the load of the followers.

      - alert: JetonClientsEvicted
        expr: sum by (job, instance) (rate(jeton_http_evictions_total[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} closes client connections to make room for others"
          description: >-
            Clients need more connections, or leave more answers unread, than
            the node has memory or open files for. If they are all yours, raise
            GOMEMLIMIT or the limit of open files. Otherwise block the sender
            before it reaches the nodes.

      - alert: JetonFewFilesLeft
        expr: process_open_fds{job=~"jeton.*"} / process_max_fds{job=~"jeton.*"} > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its open files"
          description: >-
            At the limit, the node accepts no connection and cannot write its
            log. Raise the service's limit of open files, and look for clients
            that open connections and do not reuse them.

      - alert: JetonCertificateExpires
        expr: jeton_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A certificate of {{ $labels.instance }} ({{ $labels.kind }}) expires in {{ $value | humanizeDuration }}"
          description: >-
            kind="http": clients will refuse it. Replace your own files; the
            node reads them without a restart. kind="node": the node should have
            renewed it months ago, and its log says why it could not. kind="ca":
            run "jeton ca rotate".

      - alert: JetonCertificateNotValidYet
        expr: jeton_certificate_not_before_timestamp_seconds > time()
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Clients refuse a certificate of {{ $labels.instance }} ({{ $labels.kind }}): it is not valid yet"
          description: >-
            It was made while a clock was ahead, or the clients' clock is
            behind. kind="http": replace your own files. kind="ca": run "jeton
            ca rotate", which accepts such a certificate.

      - alert: JetonCertificateRenewalFails
        expr: increase(jeton_certificate_renewal_failures_total[30m]) > 1.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot renew its certificate"
          description: >-
            The node retries each minute, and usually has months left. Its log
            has the reason: most often path.data cannot be written.

      - alert: JetonTLSFilesBad
        expr: jeton_tls_files_bad == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot use the new TLS files ({{ $labels.files }})"
          description: >-
            The previous ones stay in use until you correct the files, and will
            expire. After a restart, the node would not start. Its log says what
            is wrong: a certificate and key that do not match, or a file that is
            missing or not PEM.

      - alert: JetonCARotationWaits
        expr: max by (job) (jeton_ca_rotation_stage{stage=~"trusting|renewing"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The CA rotation of {{ $labels.job }} waits for a node"
          description: >-
            "jeton ca status" names the node: start it, or remove it with "jeton
            node remove". Meanwhile both CAs are trusted, and nothing is lost.

      - alert: JetonTokensExpire
        expr: max by (job) (jeton_service_tokens_expiring{within="7d"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Tokens of {{ $labels.job }} that are in use and expire within a week: {{ $value }}"
          description: >-
            "jeton status" lists them. Renew each with "jeton token rotate
            ACCOUNT NAME --expires 90d" and give its programs the new value, or
            revoke it if nothing needs it.

      - alert: JetonTokenHasTwoHolders
        expr: max by (job, token, renewed_from, refused_from) (jeton_service_token_second_holder) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The token {{ $labels.token }} was renewed from {{ $labels.renewed_from }}, and a second renewal from {{ $labels.refused_from }} was refused"
          description: >-
            A disk was copied, or the token was stolen. Run "jeton token rotate
            ACCOUNT NAME --grace 0", which ends this alert, and give each
            machine its own token.

      - alert: JetonExpiredTokenInUse
        expr: max by (job, account, token) (jeton_service_token_expired_in_use) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The token {{ $labels.account }}/{{ $labels.token }} of {{ $labels.job }} has expired while it was in use"
          description: >-
            Run "jeton token rotate {{ $labels.account }} {{ $labels.token }}
            --expires 90d" and give its programs the new value. If nothing should
            send it, "jeton audit --account {{ $labels.account }}" shows who does.

      - alert: JetonOldValueExpires
        expr: max by (job) (jeton_service_token_old_values_expiring{within="7d"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Old values of rotated tokens of {{ $labels.job }} that are in use and expire within a week: {{ $value }}"
          description: >-
            "jeton status" names the tokens. Give their programs the new value
            before the grace period ends. Do not rotate again, because that
            revokes the old value at once. The alert ends up to two hours after
            the last program has changed to the new value.

      - alert: JetonBackupOld
        expr: >-
          jeton_backup_interval_seconds > 0
          and time() - jeton_backup_last_success_timestamp_seconds > 3 * jeton_backup_interval_seconds
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has made no backup for three times backup.interval"
          description: >-
            The node's log has the reason: usually the disk is full or the node
            may not write to the directory. "jeton backup save" makes a backup
            by hand.

      - alert: JetonBudgetNearlyUsed
        expr: >-
          max by (job, budget, of) (jeton_budget_used_bytes)
          / on (job, of) group_left max by (job, of) (jeton_budget_limit_bytes) >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Namespace {{ $labels.budget }} uses {{ $value | humanizePercentage }} of its budget ({{ $labels.of }})"
          description: >-
            Beyond the budget, the team's additions or logins are refused. "jeton
            budget" shows what takes the space. Delete what is no longer needed,
            or raise the cluster setting namespace.budget.

      - alert: JetonIssuerKeysOld
        expr: >-
          min by (job, issuer) (time() - jeton_issuer_keys_fetched_timestamp_seconds) > 3600
          and min by (job, issuer) (jeton_issuer_keys) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The keys of issuer {{ $labels.issuer }} were last fetched {{ $value | humanizeDuration }} ago"
          description: >-
            JWTs with a new key are refused, and a withdrawn key is still
            accepted. After 24 hours, all of its JWTs are refused. "jeton issuer
            show" has the leader's last error.

      - alert: JetonIssuerWithoutKeys
        expr: max by (job, issuer) (jeton_issuer_keys) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Issuer {{ $labels.issuer }} has no usable keys, so its JWTs are refused"
          description: >-
            "jeton issuer show" has the leader's last error. If the issuer
            cannot be reached, paste its keys with "jeton issuer create
            --replace --jwks-file".
