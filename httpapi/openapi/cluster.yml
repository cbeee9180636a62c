paths:
  /_jeton/nodes:
    get:
      operationId: listMembers
      summary: List the members
      x-privileges: [monitor]
      responses:
        "200": {description: The members in the order of their names., schema: {$ref: Members}}
  /_jeton/nodes/_verify:
    post:
      operationId: verifyMembers
      summary: Check every member's files, and compare the members' states
      description: The default `timeout` is two minutes.
      x-privileges: [manage]
      responses:
        "200": {description: "The result, also if it shows a problem.", schema: {$ref: Verification}}
  /_jeton/nodes/{name}:
    parameters: [$ref: Name]
    delete: &manage
      operationId: removeMember
      summary: Remove a member
      x-privileges: [manage]
      responses: {"200": {$ref: Accepted}}
  /_jeton/nodes/{name}/_promote:
    parameters: [$ref: Name]
    post: {<<: *manage, operationId: promoteMember, summary: Make a member a voter}
  /_jeton/nodes/{name}/_demote:
    parameters: [$ref: Name]
    post: {<<: *manage, operationId: demoteMember, summary: Make a member a read replica}
  /_jeton/nodes/_local/_leave:
    post: {<<: *manage, operationId: leaveCluster, summary: Remove the node that answers}
  /_jeton/leadership/_transfer:
    post:
      <<: *manage
      operationId: transferLeadership
      summary: Make another voter the leader
      requestBody:
        schema: {type: object, properties: {node: {type: string, description: "Its name. Without it, any voter is chosen."}}}
  /_jeton/time/_confirm:
    post:
      operationId: confirmTime
      summary: End the hold after a clock jump or downtime
      x-privileges: [manage]
      parameters:
        - {name: now, in: query, required: true, description: The caller's time. Members refuse it if it differs from the cluster's time by over five minutes., schema: {type: string, format: date-time}}
      responses:
        "200": {description: "The result, also if members have failed.", schema: {$ref: TimeConfirmation}}
  /_jeton/facts:
    get:
      operationId: getFacts
      summary: Get the nodes' problems, and the other facts behind `jeton status`
      description: The response has only the parts that the caller may see. Without a leader, it lacks the records.
      x-privileges: [monitor]
      responses:
        "200":
          description: The facts.
          schema: {type: object, required: [members, facts], properties: {members: {$ref: Members}, files: {$ref: FileComparison}, facts: {$ref: Facts}}}
  /_jeton/files:
    get:
      operationId: compareFiles
      summary: Say where the nodes' own files differ
      description: Entries are named only to a caller who may list their kind, as with `read_security`.
      x-privileges: [monitor]
      parameters:
        - {name: account, in: query, description: "Only the file tokens of this `NAMESPACE/SERVICE`, without a limit.", schema: {type: string}}
      responses:
        "200": {description: The comparison., schema: {$ref: FileComparison}}
  /_jeton/join_token:
    post:
      operationId: createJoinToken
      summary: Create a token with which a node joins
      x-privileges: &everything [manage, manage_security]
      requestBody:
        schema: {type: object, properties: {ttl: {$ref: Duration, description: How long it is valid.}}}
      responses:
        "200": {description: The token., schema: {$ref: JoinToken}}
  /_jeton/ca:
    get:
      operationId: getCA
      summary: Get the cluster's CA and the progress of its rotation
      x-privileges: [monitor]
      responses:
        "200": {description: The CA., schema: {$ref: CA}}
  /_jeton/ca/certificate:
    get:
      operationId: getCACertificate
      summary: Get the certificates of the cluster's CA
      security: []
      responses:
        "200":
          description: One certificate, or two during a rotation.
          schema: {type: object, required: [certificate], properties: {certificate: {type: string, description: "PEM, with the CA that signs first."}}}
  /_jeton/ca/_rotate:
    post:
      operationId: rotateCA
      summary: Start or continue a rotation of the CA
      x-privileges: *everything
      requestBody:
        schema: {type: object, properties: {prepare: {type: boolean, description: "Waits before the new CA signs, so that clients can learn to trust it."}}}
      responses: {"200": {$ref: Accepted}}
  /_jeton/backup:
    post: &save
      operationId: saveBackup
      summary: Download a backup
      x-privileges: *everything
      requestBody:
        schema: {type: object, properties: {passphrase: {type: string, format: password, description: "With it, the backup has the CA's key, encrypted."}}}
      responses:
        "200": {description: The backup., content: {text/plain: {schema: {type: string}}}}
    get: {<<: *save, operationId: saveBackupByGet}
  /_jeton/backup/_restore:
    post:
      operationId: restoreBackup
      summary: Restore a backup
      x-privileges: *everything
      parameters:
        - {name: id, in: query, description: "Names the restore, which makes it safe to repeat.", schema: {type: string}}
        - {name: dry_run, in: query, description: Only reports what would happen., schema: {type: boolean}}
        - {name: bring_back, in: query, description: "Restores everything as it was, including what was revoked since.", schema: {type: boolean}}
        - {name: X-Jeton-Confirm, in: header, description: "With `true`, the restore may delete and overwrite. Otherwise such a restore gets a 409 with the code `unconfirmed`, and its `plan` in the error.", schema: {type: string}}
      requestBody:
        required: true
        description: The backup, optionally after a line of JSON with `passphrase`, or with `passphrase_base64` if it is not UTF-8.
        content: {"*/*": {}}
      responses: &report
        "200": {description: What the restore did., schema: {$ref: Restore}}
    get: &last
      operationId: getLastRestore
      summary: Report the last restore
      x-privileges: *everything
      responses: *report
  /_jeton/backup/_restore/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The id of the restore., schema: {type: string}}
    get: {<<: *last, operationId: getRestore, summary: Report a restore}

components:
  schemas:
    FileComparison:
      type: object
      required: [complete, differing, partial, entries, warnings, notes]
      properties:
        complete: {type: boolean, description: "False if a node, or one of its files, was not compared."}
        not_compared: {type: array, items: {type: string}, description: "The nodes that did not respond, or cannot read `service_tokens`."}
        differing: {type: integer, description: The number of entries that differ between nodes.}
        partial: {type: integer, description: The number of other entries that only some nodes have.}
        entries:
          type: array
          description: At most 100 of both kinds, the differing ones first.
          items:
            type: object
            required: [file, name, groups]
            properties:
              file: {type: string, enum: [service_tokens, users, users_roles, roles.yml]}
              name: {type: string}
              groups: {type: array, items: {$ref: Strings}, description: The nodes that have the entry. Nodes with equal entries share a group.}
        warnings: {$ref: Strings, description: Sentences about differing entries and unreadable files.}
        notes: {$ref: Strings, description: "Sentences about partial entries, and about nodes that were not compared."}
    Facts:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [green, yellow, red]}
        problems: {type: array, items: {$ref: NodeProblem}, description: "Those of the nodes, their files, and the budgets."}
        services: {type: array, items: {type: object, properties: {name: {type: string}, observed: {type: boolean}, public: {type: boolean}, auto_tls: {type: boolean}}}}
        calls: {$ref: CallSummary}
        guards: {$ref: Guards}
        fleet: {$ref: Fleet}
        tokens: {type: object, additionalProperties: true, description: "The number of tokens for each kind of finding, with the first ten tokens of the urgent kinds. `expiring_within_30_days` counts the tokens that `jeton status --all` lists. `leftovers` has the deleted accounts that still have tokens. `kept_delegations` has the accounts of the finding `delegation_kept`."}
        shared_token_names: {type: object, additionalProperties: true, description: "The number of file tokens that have the name of a replicated token, and the first ten with their nodes."}
        issuers: {type: array, items: {$ref: Issuer}}
        unused_trusts: {type: integer}
        role_mappings: {type: object, properties: {open: {$ref: Strings}, doubtful: {$ref: Strings}, first_warning: {type: string}}}
        unenforced_budget_in_bytes: {type: integer, format: int64, description: It is absent if budgets are enforced.}
        disabled_at_earlier_provider: {$ref: Strings}
        unread: {type: object, additionalProperties: {type: string}, description: Why parts could not be read.}
        forbidden: {$ref: Strings, description: The parts that the caller may not see.}
    NodeProblem:
      type: object
      required: [code, severity, title, cause]
      properties:
        code: {type: string, description: docs/reference/status.md lists the codes.}
        node: {type: string}
        severity: {type: string, enum: [critical, warning, notice]}
        title: {type: string}
        cause: {type: string}
        remedy: {type: string}
    Members:
      type: object
      required: [cluster_name, nodes, consistency, level]
      properties:
        cluster_name: {type: string}
        nodes: {type: array, items: {$ref: Member}}
        consistency: {type: string, description: The setting `auth.consistency`.}
        warnings: {type: array, items: {type: string}, description: What needs attention without changing the cluster's health.}
        level: {type: integer, description: The cluster's feature level.}
    Member:
      type: object
      description: A field that is null is not known.
      required: [id, name, role, leader, answers, version, transport_address, http_address, index, lease_left_in_millis, level, state, lag, last_contact_in_millis, certificate_expires]
      properties:
        id: {type: string}
        name: {type: string}
        role: {type: string, enum: [voter, nonvoter, replica], description: A `nonvoter` is a new node that will vote.}
        leader: {type: boolean}
        answers: {type: boolean}
        version: {type: string}
        transport_address: {type: string}
        http_address: {type: string}
        index: {type: integer, format: int64, description: The last entry of the log that it has applied.}
        lease_left_in_millis: {type: integer, format: int64, description: "With 0, it asks the leader before it accepts a credential."}
        level: {type: integer, description: "The highest feature level that its release and node.max_feature_level allow, or 0 if it does not answer."}
        state: {type: string, enum: [leader, ok, catching_up, settling, unwell, silent, leaving, uncallable]}
        lag: {type: [integer, "null"], format: int64, description: The entries by which it is behind the leader.}
        last_contact_in_millis: {type: [integer, "null"], format: int64}
        certificate_expires: {type: [string, "null"], format: date-time}
        audit_enabled: {type: boolean, description: It is absent if the node does not answer.}
        provider: {$ref: ProviderStatus}
    TimeConfirmation:
      type: object
      required: [accepted, failed]
      properties:
        accepted: {$ref: Strings, description: The sorted names of the members that have no hold now.}
        failed: {type: object, additionalProperties: {type: string}, description: "The reason of each other member, by name."}
    Verification:
      type: object
      required: [verified, timed_out, nodes]
      properties:
        verified: {type: boolean, description: "All members took part, have intact files and agree."}
        timed_out: {type: boolean, description: The request's `timeout` has cut the verification short.}
        nodes: {type: array, items: {$ref: VerifiedNode}, description: The members in the order of their names.}
    VerifiedNode:
      type: object
      required: [id, name, files, state]
      properties:
        id: {type: string}
        name: {type: string}
        files: {type: string, enum: [intact, repaired, damaged, unchecked]}
        state: {type: string, enum: [agrees, differs, unchecked]}
        damage: {type: string, description: Damage that remains.}
        repaired: {type: string, description: Damage that this verification has found and repaired.}
        differences: {$ref: Strings, description: The kinds of records in which its state differs from that of at least as many other members.}
        reason: {type: string, description: Why its files or its state were not checked.}
    ProviderStatus:
      type: object
      description: A node's OpenID Connect provider. It is absent if the node has none, or does not answer.
      required: [settings]
      properties:
        settings: {type: object, additionalProperties: {type: string}, description: Those that must be the same at all nodes.}
        redirect_uri: {type: string, description: The address to register at the provider. It is absent while `oauth.issuer` is not set.}
        problem: {type: string, description: Why the node cannot use the provider.}
    JoinToken:
      type: object
      required: [join_token, expires]
      properties: {join_token: {type: string}, expires: {type: string, format: date-time}}
    CA:
      type: object
      required: [certificate, cas, stage, nodes]
      properties:
        certificate: {type: string, description: "PEM, with the CA that signs first."}
        cas: {type: array, items: {$ref: CACertificate}}
        stage: {type: string, enum: [idle, prepared, trusting, renewing]}
        nodes: {type: array, items: {$ref: CANode}}
    CACertificate:
      type: object
      required: [role, fingerprint, expires]
      properties:
        role: {type: string, enum: [current, next, former]}
        fingerprint: {type: string, description: SHA-256 in hex.}
        expires: {type: string, format: date-time}
    CANode:
      type: object
      required: [id, name, answers, trusted, issuer, expires, waits_for]
      properties:
        id: {type: string}
        name: {type: string}
        answers: {type: boolean}
        trusted: {$ref: Strings, description: The fingerprints of the CAs that it trusts.}
        issuer: {type: string, description: The fingerprint of the CA that signed its certificate.}
        expires: {type: string, description: "RFC 3339, or empty if it is not known."}
        waits_for: {type: string, description: What the rotation waits for at this node.}
    Restore:
      type: object
      required: [id, at, by, dry_run, bring_back, foreign, backup, elastic_password, counts, records]
      properties:
        id: {type: string}
        at: {type: string, format: date-time}
        by: {type: string}
        dry_run: {type: boolean}
        bring_back: {type: boolean}
        foreign: {type: boolean, description: The backup is of another cluster.}
        backup: {$ref: Backup}
        elastic_password: {type: string, enum: [kept, from_backup]}
        ca: {type: string, description: What happened to the CA.}
        counts: {$ref: BackupCounts}
        records: {type: array, items: {$ref: RestoredRecords}}
        due_tokens: {$ref: DueTokens}
        enrolled_tokens: {$ref: EnrolledTokens}
    DueTokens:
      type: object
      description: The renewable tokens that fell due between the backup and a restore that brings records back, and have no new value yet. Absent if there are none.
      required: [recovering, expired]
      properties:
        recovering: {$ref: TokenNames, description: Their holders repeat the renewal by themselves.}
        expired: {$ref: TokenNames, description: A person must rotate them.}
    EnrolledTokens:
      type: object
      description: The tokens of the enrolled machines that the restore locks out. Absent if there are none. Only a dry run and the restore's first response have all of them.
      required: [deleted, reset, foreign]
      properties:
        deleted: {$ref: TokenNames, description: A person must create them again.}
        reset: {$ref: TokenNames, description: They are reset to a time before their machines enrolled. A person must rotate them.}
        foreign: {$ref: TokenNames, description: "Their machines enrolled with a different cluster, and may lack this cluster's CA and addresses."}
    TokenNames:
      type: object
      required: [total, names]
      properties:
        total: {type: integer}
        names: {$ref: Strings, description: "At most 1,000, as NAMESPACE/SERVICE/NAME."}
    Backup:
      type: object
      required: [cluster_uuid, cluster_name, index, made, version]
      properties:
        cluster_uuid: {type: string}
        cluster_name: {type: string}
        index: {type: integer, format: int64}
        made: {type: string, format: date-time}
        version: {type: string}
    BackupCounts:
      type: object
      required: [users, roles, application_privileges, service_accounts, service_tokens, oauth_tokens, successions]
      properties:
        users: {type: integer}
        roles: {type: integer}
        application_privileges: {type: integer}
        service_accounts: {type: integer}
        service_tokens: {type: integer}
        oauth_tokens: {type: integer}
        successions: {type: integer, description: Pairs of tokens that a refresh has just issued.}
        issuers: {type: integer}
        trusts: {type: integer}
        used_jwts: {type: integer, description: Also counts each key that was ever imported.}
    RestoredRecords:
      type: object
      description: Records of one kind with the same outcome.
      required: [kind, what, total, names]
      properties:
        kind: {type: string}
        what: {type: string, description: "`returned`, `overwritten`, `narrowed`, `dropped`, `stays_revoked`, `stays_as_is`, or `not_restored`, which means that the restore is incomplete."}
        total: {type: integer}
        names: {$ref: Strings, description: They may be fewer than `total`.}
