paths:
  /_security/service/{namespace}/{service}/credential/token/{name}:
    parameters: [$ref: Namespace, $ref: Service, $ref: Name]
    post: &create
      operationId: createToken
      summary: Create a token
      description: A team may do this for its accounts. For a built-in account, `manage_service_account` is enough.
      x-privileges: [manage_security]
      parameters: [$ref: Refresh]
      requestBody: {schema: {$ref: TokenOptions}}
      responses:
        "200": {description: The token. Its value is never shown again., headers: {X-Jeton-Warning: {$ref: Warning}}, schema: {$ref: CreatedToken}}
    put: {<<: *create, operationId: createTokenByPut}
    delete:
      operationId: revokeToken
      summary: Revoke a token
      description: A token may revoke itself, and a team its tokens. For a built-in account, `manage_service_account` is enough.
      x-privileges: [manage_security]
      parameters: [$ref: Refresh]
      responses: {"200": {$ref: Deleted}, "404": {$ref: NothingDeleted}}
  /_security/service/{namespace}/{service}/credential/token:
    parameters: [$ref: Namespace, $ref: Service]
    post: {<<: *create, operationId: createUnnamedToken, summary: Create a token with a generated name}
  /_security/service/{namespace}/{service}/credential/token/{name}/_rotate:
    parameters: [$ref: Namespace, $ref: Service, $ref: Name]
    post:
      <<: *create
      operationId: rotateToken
      summary: Give a token a new secret
      requestBody: {schema: {$ref: Rotation}}
      responses:
        "200": {description: The token. Its new value is never shown again., headers: {X-Jeton-Confirmed: {$ref: Confirmed}, X-Jeton-Pending: {$ref: Pending}, X-Jeton-Note: {$ref: Note}}, schema: {$ref: RotatedToken}}
  /_jeton/renewal:
    get:
      operationId: getRenewal
      summary: Ask whether and when the caller's token may renew itself
      responses: {"200": {description: The status of the value that was presented., schema: {$ref: Renewal}}}
    post:
      operationId: renewToken
      summary: Replace the caller's renewable token
      description: >-
        Make a random secret, and save it before you send its hash. The new value is the old one with that secret
        after the colon in its base64. Repeating the request with the same hash is safe. The status is 409 in
        the first half of a value's life, and 403 after a rotation or another holder's renewal.
      requestBody: {required: true, schema: {$ref: NextValue}}
      responses: {"200": {description: The status of the new value., schema: {$ref: Renewal}}}
  /_jeton/addresses:
    get:
      operationId: getAddresses
      summary: List the addresses that the members publish
      description: Before you send a credential to a new address, check that `GET /_jeton/login/info` states the same UUID there.
      responses: {"200": {description: The cluster and its members' addresses., schema: {$ref: Addresses}}}
  /_jeton/enrollment:
    post:
      operationId: enroll
      summary: Choose the secret of a token, with its enrollment string
      description: >-
        Make a random secret, and save it before you send its hash. Repeating the request with the same hash is safe.
        A different hash is refused, and reported as a second holder.
      security: []
      requestBody: {required: true, schema: {$ref: Enrollment}}
      responses:
        "200": {description: The status of the new value., schema: {$ref: Renewal}}
        default: {$ref: GrantFailure}
  /_security/service/{namespace}/{service}/credential/token/{name}/_clear_cache:
    parameters: [$ref: Namespace, $ref: Service, $ref: Names]
    post:
      operationId: clearTokenCache
      summary: Make all nodes forget verified secrets
      description: A revocation does not need this. A team may do it for its accounts.
      x-privileges: [manage_security]
      responses: {"200": {$ref: Cleared}}
  /_security/service/{namespace}/{service}/credential:
    parameters: [$ref: Namespace, $ref: Service]
    get:
      operationId: listTokens
      summary: List an account's tokens
      description: A team may do this for its accounts.
      x-privileges: [read_security]
      parameters:
        - {name: detail, in: query, description: "Without it, each token is an empty object.", schema: {type: boolean}}
        - $ref: TokenMatch
      responses:
        "200": {description: The tokens without their values., schema: {$ref: AccountTokens}}
  /_security/service/_credentials:
    get:
      operationId: listAllTokens
      summary: List the tokens of all accounts
      description: A team sees those of its accounts. File tokens are not listed.
      x-privileges: [read_security]
      parameters:
        - $ref: UnusedFor
        - {name: expires_within, in: query, description: "Lists only the valid tokens that expire within this time, and a renewable token only if its renewal is overdue.", schema: {$ref: Duration}}
        - {name: or_at_risk, in: query, description: "With it, `expires_within` also lists the tokens that have `previous_secret_in_use` or a `second_holder`.", schema: {type: boolean}}
        - $ref: TokenMatch
        - {name: imported, in: query, description: Lists only the tokens whose imported key still works., schema: {type: boolean}}
        - name: created_by
          in: query
          description: Lists only the tokens whose secret, or whose old secret in its grace period, was given to this user or person. It excludes `imported`.
          schema: {type: string}
      responses:
        "200": {description: The tokens without their values., headers: {X-Jeton-Warning: {$ref: Warning}}, schema: {$ref: TokenList}}
  /_jeton/left_behind:
    get:
      operationId: listLeftBehind
      summary: List the credentials that outlive the access of a user or a person
      description: It also works after they were deleted. It follows each credential to what was created with it. A team sees only its own records.
      x-privileges: [read_security]
      parameters:
        - name: name
          in: query
          required: true
          description: "A user, a person or a service account. An ambiguous or unknown name is refused; `oidc:NAME#ID` and `local:NAME` never are."
          schema: {type: string}
      responses:
        "200": {description: "Up to 1,000 of their tokens and 1,000 that were reached through other credentials, then the other records.", schema: {$ref: LeftBehind}}
  /_security/service/_import:
    post:
      operationId: importKeys
      summary: Import up to 500 existing API keys by their hashes
      description: A team may do this for its accounts. Either all keys are imported or none, and the request is safe to repeat.
      x-privileges: [manage_security]
      requestBody: {required: true, schema: {$ref: KeyImport}}
      responses:
        "200": {description: "What the import did, or would do.", headers: {X-Jeton-Warning: {$ref: Warning}}, schema: {$ref: ImportedKeys}}
  /_jeton/token/_inspect:
    post: &byValue
      operationId: inspectValue
      summary: Find a token of any kind by its value
      description: A team finds those of its accounts.
      x-privileges: [read_security]
      requestBody: {required: true, schema: {$ref: LeakedValue}}
      responses:
        "200": {description: What the cluster knows about the value., schema: {$ref: Finding}}
  /_jeton/token/_revoke:
    post:
      <<: *byValue
      operationId: revokeValue
      summary: Revoke a token of any kind by its value
      description: A team revokes those of its accounts. If the response has `advice`, the value may still be accepted.
      x-privileges: [manage_security]
  /_jeton/token/_bulk_revoke:
    post:
      operationId: revokeTokens
      summary: Revoke up to 1,000 tokens by their names
      description: A team revokes those of its accounts, and `manage_service_account` covers only built-in accounts. If any name is invalid or forbidden, nothing is revoked. A repeated name is found only once.
      x-privileges: [manage_security]
      requestBody:
        required: true
        schema:
          type: object
          required: [names]
          properties:
            names: {type: array, minItems: 1, maxItems: 1000, items: {type: string}, description: "Each is `NAMESPACE/SERVICE/NAME`."}
      responses:
        "200":
          description: The tokens are revoked everywhere, unless `X-Jeton-Pending` is set.
          headers: {X-Jeton-Confirmed: {$ref: Confirmed}, X-Jeton-Pending: {$ref: Pending}, X-Jeton-Note: {$ref: Note}}
          schema:
            type: object
            required: [found]
            properties:
              found: {type: array, items: {type: boolean}, description: "For each name, whether the token existed. A file token is not found, and keeps working."}

components:
  schemas:
    TokenOptions:
      type: object
      properties:
        expiration: {$ref: Duration, description: "From `1ms` to `3650d`. Without it, the token lasts as long as `service_token.max_lifetime` allows."}
        roles: {$ref: Strings, description: "Narrows the token. Without it, the token has all roles of its account; with an empty list, none."}
        metadata: {$ref: Metadata, description: At most 16 KiB.}
        renewable: {type: boolean, description: Lets the token replace itself. It must then expire.}
        enroll_within: &enrollWithin
          {$ref: Duration, description: "Asks for an enrollment string that is valid for so long, from `1s` to `7d`. The token is then renewable, and lives for 30 days by default."}
    NextValue:
      type: object
      required: [hash]
      properties:
        hash: &nextHash {type: string, description: "`{SSHA256}`, the base64 of a salt of 8 bytes, and the base64 of the SHA-256 of the new secret and that salt."}
    Enrollment:
      type: object
      required: [enrollment_string, hash]
      properties: {enrollment_string: {type: string}, hash: *nextHash}
    Addresses:
      type: object
      required: [cluster_uuid, addresses]
      properties:
        cluster_uuid: {type: string}
        addresses: {$ref: Strings, description: "Each has the form `HOST:PORT`."}
    Renewal:
      type: object
      required: [renewable, due_in_millis]
      properties:
        renewable: {type: boolean}
        reason: {type: string, description: Why it is not renewable.}
        expiration: {$ref: UnixMillis}
        due_in_millis: {type: integer, format: int64, description: The time until it may renew.}
    Rotation:
      type: object
      properties:
        grace_period: {$ref: Duration, description: "How long the old secret stays valid, from `0` to `30d`. The default is `24h`."}
        expiration: {$ref: Duration, description: "A new lifetime, counted from now."}
        renewable: {type: boolean, description: "Changes whether the token is renewable. One that stays so gets its whole lifetime again."}
        enroll_within: *enrollWithin
    TokenValue:
      type: object
      required: [name, value]
      properties:
        name: {type: string}
        value: {type: string, description: "The secret to send as `Authorization: Bearer`, or with `enroll_within` the string for `jeton enroll`."}
        enroll_by: {$ref: UnixMillis, description: When that string expires.}
        expiration: {$ref: UnixMillis, description: Absent if the token never expires.}
        renewable: {type: boolean}
    CreatedToken:
      type: object
      required: [created, token]
      properties: {created: {type: boolean}, token: {$ref: TokenValue}}
    RotatedToken:
      type: object
      required: [rotated, token]
      properties:
        rotated: {type: boolean}
        token: {$ref: TokenValue}
        previous_secret_valid_until: {$ref: UnixMillis, description: Absent if the old secret is revoked.}
        revoked_secret:
          type: object
          description: Present if this rotation revoked the old secret of an earlier one, which was still valid.
          properties:
            last_used: {$ref: UnixMillis, description: The hour of its last recorded use since the earlier rotation.}
    TokenDetails:
      type: object
      properties: &details
        creation: {$ref: UnixMillis}
        creator: {$ref: Creator}
        given_to: {$ref: Creator, description: Who was given its secret by creating or rotating it. Absent if that was not recorded.}
        previous_secret_given_to: {$ref: Creator, description: The same for the old secret in its grace period.}
        expiration: {$ref: UnixMillis, description: Absent if the token never expires.}
        last_used: {$ref: UnixMillis, description: The hour of its last use. Absent if there was none.}
        previous_secret_valid_until: {$ref: UnixMillis, description: The end of a rotation's grace period.}
        previous_secret_last_used: {$ref: UnixMillis, description: The hour of the old secret's last recorded use since the rotation.}
        previous_secret_in_use: {type: boolean, description: A caller will probably fail when the grace period ends.}
        renewable: {type: boolean}
        renewal_overdue: {type: boolean, description: "It is renewable, and less than a quarter of its lifetime is left."}
        second_holder:
          type: object
          description: Present if two holders have tried to renew or enroll it since its last rotation.
          properties:
            time: {$ref: UnixMillis}
            renewed_from: {type: string, description: The address of the holder that has renewed it.}
            refused_from: {type: string, description: The address of the other one.}
        enrollment:
          type: object
          description: Present if it was created or last rotated with `enroll_within`.
          properties:
            awaited: {type: boolean, description: No machine has enrolled yet.}
            enroll_by: {$ref: UnixMillis, description: When the unused string expires. Absent if the cluster no longer has it.}
            time: {$ref: UnixMillis}
            address: {type: string, description: That of the machine that has enrolled.}
        expired_in_use: {type: boolean, description: "A caller has sent the expired token in the last 26 hours, or it is renewable and was in use until it expired. Only the list of all tokens has it."}
        roles: {$ref: Strings, description: Absent unless the token is narrowed.}
        imported: {type: boolean, description: "Its secret is an imported key, or its previous one is and still works."}
        imported_key_last_used: {$ref: UnixMillis, description: The hour in which the imported key itself was last used.}
        metadata: {$ref: Metadata}
    Token:
      type: object
      required: [service_account, name, creation, creator, metadata]
      properties: {<<: *details, service_account: {type: string}, name: {type: string}}
    TokenList:
      type: object
      required: [count, credentials]
      properties:
        count: {type: integer}
        credentials: {type: array, items: {$ref: Token}}
        uses_missing_from: {$ref: Strings, description: "With `imported`, the nodes that did not report their uses of the last minute."}
        incomplete: {$ref: Strings, description: "With `created_by`, the reasons why tokens may be missing."}
    LeftBehind:
      type: object
      required: [credentials, incomplete]
      properties:
        credentials: {type: array, items: {$ref: LeftCredential}}
        incomplete: {$ref: Strings, description: The reasons why credentials may be missing.}
        unknown: {$ref: Strings, description: What the list cannot know.}
        audit: {$ref: CommandLine, description: The command that finds their other changes.}
    LeftCredential:
      type: object
      required: [kind, name]
      properties:
        kind: {type: string, enum: [service_token, enrolled_token, trust, user, join_token, issuer, role_mapping, service, account]}
        name: {type: string}
        enrolled_at: {$ref: UnixMillis}
        enrolled_from: {type: string, description: The address of the machine that has enrolled.}
        through: {type: string, description: "The credential with which they may have written it, such as `user bob`. `note` repeats it."}
        note: {type: string}
        review: {$ref: CommandLine, description: The command that shows a record on which others may depend.}
        remedy: {$ref: CommandLine, description: "The command that closes the way in. `FILE` and `URL` in its flags are placeholders. Services, accounts and some join tokens have none."}
    CommandLine:
      type: object
      required: [command, operands]
      properties: {command: {type: string}, flags: {type: string}, operands: {$ref: Strings}}
    AccountTokens:
      type: object
      description: Elasticsearch's media type with `compatible-with=8` or `9` selects `nodes_credentials` in place of `node_name` and `file_tokens`.
      required: [service_account, count, tokens]
      properties:
        service_account: {type: string}
        count: {type: integer, description: Includes the file tokens.}
        tokens: {type: object, description: By name., additionalProperties: {$ref: TokenDetails}}
        node_name: {type: string}
        file_tokens: {type: object, description: "Those of this node, by name.", additionalProperties: {$ref: Empty}}
        nodes_credentials:
          type: object
          required: [_nodes, file_tokens]
          properties:
            _nodes: {$ref: NodeCounts, x-go-name: NodeCounts}
            file_tokens:
              type: object
              description: Those of all nodes, by name.
              additionalProperties: {type: object, required: [nodes], properties: {nodes: {$ref: Strings}}}
    KeyImport:
      type: object
      required: [keys]
      properties:
        keys: {type: array, maxItems: 500, items: {$ref: HashedKey}}
        dry_run: {type: boolean, description: "Changes nothing, and lists all problems."}
        revive: {type: boolean, description: Also imports keys that would count as `retired`.}
    HashedKey:
      type: object
      required: [account, name, sha256]
      properties:
        account: {type: string, description: NAMESPACE/SERVICE.}
        name: {type: string, description: The name of the new token.}
        sha256: {type: string, description: The key's SHA-256 in hex.}
        expires: {$ref: UnixMillis}
        roles: {$ref: Strings, description: "Narrows the token. Without it, the token has all roles of its account; with an empty list, none."}
    ImportedKeys:
      type: object
      required: [imported, unchanged, retired]
      properties:
        imported: {type: integer}
        unchanged: {type: integer, description: The keys that their tokens already have.}
        retired: {type: integer, description: The keys that are skipped because they were revoked or replaced after an earlier import.}
        problems:
          type: array
          description: Only in a dry run.
          items: &keyProblem
            type: object
            required: [index, reason]
            properties: {index: {type: integer, description: The position in `keys`.}, reason: {type: string}}
        warnings:
          type: array
          description: The unchanged keys whose tokens keep an earlier expiry or fewer roles than requested.
          items: *keyProblem
    LeakedValue: {type: object, required: [value], properties: {value: {type: string, format: password, description: "A secret, or a text of up to 64 KiB with up to 100 tokens."}}}
    Finding:
      type: object
      required: [found, active, revoked]
      properties:
        found: {type: boolean, description: Also false for a token that the caller may not see.}
        kind: {type: string, enum: [service_token, imported_key, file_token, access_token, refresh_token, console_session, join_token, jwt, enrollment_string]}
        owner: {type: string, description: An account or a user. A join token's owner is its creator.}
        name: {type: string, description: "The service token or trust, also for an access token that was made from one."}
        previous: {type: boolean, description: The token had this value before its last rotation.}
        renewed_from: {type: string, description: The address from which this value has renewed itself.}
        enrolled: {type: boolean, description: The service token is for an enrolled machine.}
        active: {type: boolean, description: The value is accepted now.}
        creation: {$ref: UnixMillis}
        expiration: {$ref: UnixMillis}
        last_used: {$ref: UnixMillis, description: The hour in which the token or trust was last used.}
        uses_missing_from: {$ref: Strings, description: The nodes that did not report their uses of the last minute.}
        nodes: {$ref: Strings, description: The nodes that have the file token.}
        unanswered_nodes: {$ref: Strings, description: The nodes that may have it.}
        different_nodes: {$ref: Strings, description: The nodes whose file token of that name has a different value. Only an inspection has them.}
        revoked: {type: boolean, description: This request has revoked the value.}
        fingerprint: {type: string, description: "Of a value that is not accepted, as refusals show it. Only an inspection has it."}
        advice: {type: string, description: What to do if Jeton cannot revoke the value everywhere.}
        no_token: {type: boolean, description: Nothing was found because the text has no token. It does not mean that a token was revoked.}
        others: {type: array, items: {$ref: Finding}, description: "The text's further tokens. The first is `active` if any is, and `revoked` only if all are."}
