paths:
  /_cluster/settings:
    get:
      operationId: getSettings
      summary: Get the cluster's settings
      x-privileges: [monitor]
      parameters:
        - {name: include_defaults, in: query, description: Also returns the settings that are not set., schema: {type: boolean}}
        - $ref: FlatSettings
        - $ref: MasterTimeout
      responses:
        "200":
          description: The settings.
          schema:
            type: object
            required: [persistent, transient]
            properties: {persistent: {$ref: Settings}, transient: {$ref: Empty}, defaults: {$ref: Settings}}
    put:
      operationId: putSettings
      summary: Change the cluster's settings
      x-privileges: [manage]
      parameters: [$ref: FlatSettings, $ref: MasterTimeout]
      requestBody:
        required: true
        schema:
          type: object
          properties:
            persistent:
              type: object
              description: Flat or nested names. `null` resets a setting, or all that match a name with `*`. `oauth.*` and `service_token.*` also need `manage_security`.
              additionalProperties: true
              examples: [{oauth.issuer: "https://jeton.example", auth.lease: null}]
            transient: {type: object, description: There are no transient settings., additionalProperties: {type: "null"}}
      responses:
        "200":
          description: The settings that the request has set.
          headers: {X-Jeton-Warning: {$ref: Warning}}
          schema:
            type: object
            required: [acknowledged, persistent, transient]
            properties: {acknowledged: {type: boolean}, persistent: {$ref: Settings}, transient: {$ref: Empty}}
  /_jeton/config:
    get:
      operationId: getConfig
      summary: Get roles, issuers, accounts and trusts with their ETags
      description: A team sees its part.
      x-privileges: [read_security]
      parameters:
        - {name: name, in: query, description: "Returns only the records with this name. That of a trust is `NAMESPACE/SERVICE/NAME`.", schema: {type: string}}
      responses:
        "200": {description: The records of one state., schema: {$ref: Config}}
  /_jeton/config/_check:
    post:
      operationId: checkChanges
      summary: Say what would happen to changes, without making them
      description: A team may do this too.
      x-privileges: [read_security]
      requestBody:
        required: true
        schema: {type: object, properties: {changes: {type: array, maxItems: 1000, items: {$ref: ConfigRecord}}}}
      responses:
        "200":
          description: One result for each change, in the order of the request.
          headers: {X-Jeton-Error: {description: "The codes of the first 100 invalid changes, by index: `0=reserved_role&2=other`.", schema: {type: string}}}
          schema: {type: object, required: [changes], properties: {changes: {type: array, items: {$ref: CheckedChange}}}}
  /_jeton/revocations/_confirm:
    post:
      operationId: confirmRevocations
      summary: Find out where earlier revocations may not have taken effect yet
      description: A team may do this too. It changes no record. A name that the caller may not see counts as `all`, and so do more than 200 names.
      x-privileges: [read_security]
      requestBody:
        required: true
        schema:
          type: object
          properties:
            accounts: {$ref: Strings, description: "Revocations of these accounts, and of their tokens and trusts. `NAMESPACE/*` includes deleted accounts."}
            services: {$ref: Strings, description: "Revocations of access to these services. `NAMESPACE/*` includes deleted services."}
            all: {type: boolean, description: "Any revocation, such as that of an issuer's key."}
      responses:
        "200":
          description: They have taken effect everywhere, unless `X-Jeton-Pending` is set.
          headers: {X-Jeton-Confirmed: {$ref: Confirmed}, X-Jeton-Pending: {$ref: Pending}}
          schema: {$ref: Acknowledged}
  /_jeton/audit:
    get:
      operationId: searchAudit
      summary: Search the audit logs of all nodes
      x-privileges: [read_audit]
      parameters:
        - {name: account, in: query, description: "Events by or about an account or a user. The name may have `*` and `?`.", schema: {type: string}}
        - {name: token_name, in: query, description: Events by or about a service token., schema: {type: string}}
        - {name: service, in: query, description: "Calls and changes of a service. The name may have `*` and `?`.", schema: {type: string}}
        - {name: request_id, in: query, description: The `X-Request-Id` of a response., schema: {type: string}}
        - {name: action, in: query, description: A part of `event.action` or `action`., schema: {type: string}}
        - {name: only, in: query, description: "`unknown` selects changes whose outcome is unknown.", schema: {type: string, enum: [changes, refusals, unknown]}}
        - {name: since, in: query, description: "An age such as `2h`, or a time in RFC 3339.", schema: {type: string}}
        - {name: until, in: query, description: "An age such as `2h`, or a time in RFC 3339.", schema: {type: string}}
        - {name: limit, in: query, description: "The response has at most 5,000 events or 4 MiB.", schema: {type: integer, minimum: 1, default: 100}}
      responses:
        "200": {description: The newest events come first., schema: {$ref: AuditEvents}}
  /_jeton/openapi.json:
    get:
      operationId: getOpenAPI
      summary: Get the OpenAPI document
      responses:
        "200": {description: The document of this node's release., schema: {type: object, additionalProperties: true}}

components:
  parameters:
    FlatSettings: {name: flat_settings, in: query, description: "Returns names such as `auth.lease` in place of nested objects.", schema: {type: boolean}}

  schemas:
    Settings:
      type: object
      description: By name, nested at the dots unless `flat_settings` is given. A value is a string, or a list of strings.
      additionalProperties: {type: [string, array, object], items: {type: string}, additionalProperties: true}
    Config:
      type: object
      required: [records]
      properties:
        account: {type: string, description: "The caller, if it is a service account."}
        records: {type: array, items: {$ref: ConfigRecord}}
    ConfigRecord:
      type: object
      required: [kind, name]
      properties:
        kind: {type: string} # openapi.go adds the kinds
        name: {type: string, description: "NAMESPACE/SERVICE for an account, and NAMESPACE/SERVICE/NAME for a trust."}
        etag: {type: string, description: The value for `if_match`.}
        body: {type: object, additionalProperties: true, description: What the record's `PUT` takes. A change without it is a deletion.}
    CheckedChange:
      type: object
      properties:
        error: {type: string, description: Why the change is invalid.}
        denied: {type: string, description: Why the caller may not make it.}
        body: {$ref: IssuerSettings, description: An issuer with the defaults of its preset.}
        warnings: {$ref: Strings}
        missing_roles: {$ref: Strings, description: The roles that it names and that do not exist.}
        missing_accounts: {$ref: Strings, description: The accounts that a service's rules name and that do not exist.}
        tokens: {$ref: Strings, description: The tokens of an account that would be deleted.}
        cuts_off_recent_caller: {type: boolean, description: A service would or may refuse a caller of the last 7 days.}
    AuditEvents:
      type: object
      required: [nodes, more, events]
      properties:
        nodes: {type: array, items: {$ref: AuditNode}}
        complete: {type: boolean, description: No node may lack events that match.}
        more: {type: boolean, description: Older events match too.}
        events: {type: array, items: {$ref: AuditEvent}}
        notes: {$ref: Strings, description: Sentences about where the history begins and what only the access logs of guards have.}
    AuditNode:
      type: object
      required: [name, status]
      properties:
        name: {type: string}
        status: {type: string, enum: [searched, partial, "off", unreachable]}
        problem: {type: string, description: Why events of this node are missing.}
        complete_since: {$ref: UnixMillis, description: From when the node has all matching events of the types that it records.}
    AuditEvent:
      type: object
      required: [time, node, action, outcome, sentence, event]
      properties:
        time: {$ref: UnixMillis}
        node: {type: string}
        action: {type: string}
        outcome: {type: string, enum: [success, refused, unknown]}
        user: {type: string}
        address: {type: string, description: The other end of the connection.}
        claimed_address: {type: string, description: "The caller's address, as a gateway claims it."}
        sentence: {type: string, description: The event in plain words.}
        event: {type: object, additionalProperties: true, description: Its line in the log.}
        request_id: {type: string}
        service: {type: string, description: The service that was called.}
        rule: {type: string, description: The rule that admitted the request.}
        reason: {type: string, description: "Why the request was refused, such as `expired`."}
        token_name: {type: string}
        fingerprint: {type: string, description: Tells unknown credentials apart.}
        name_claimed: {type: boolean, description: "The caller only stated `user` and `token_name`, without their secret."}
        count: {type: integer, format: int64, description: The requests in a summary of what guards admitted.}
        guard_addresses:
          type: object
          description: Where the requests in a summary came from.
          properties:
            claimed: {$ref: Strings, description: "The source addresses, as the guards claim them."}
            overflow: {type: boolean, description: There were more addresses than could be recorded.}
            unknown: {type: boolean, description: Some requests were reported without an address.}
