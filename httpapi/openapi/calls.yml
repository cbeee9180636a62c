paths:
  /_jeton/service/{namespace}/{name}/_callers:
    parameters:
      - {name: namespace, in: path, required: true, description: The part of the service's name before the slash., schema: {type: string}}
      - {name: name, in: path, required: true, description: The part of the service's name after the slash., schema: {type: string}}
    get:
      operationId: getCallers
      summary: Say who has called a service
      description: A team may do this for its services.
      x-privileges: [read_security]
      responses:
        "200": {description: "The calls of the last 90 days, from all nodes.", schema: {$ref: ServiceCallers}}
  /_jeton/calls/{namespace}/{service}:
    parameters: [$ref: Namespace, $ref: Service]
    get:
      operationId: getAccountCalls
      summary: Say what an account may call, and what it did call
      description: A team may do this for its accounts.
      x-privileges: [read_security]
      responses:
        "200": {description: "The rules that admit the account, and its calls of the last 90 days.", schema: {$ref: AccountCalls}}
  /_jeton/calls:
    get:
      operationId: getCallSummary
      parameters:
        - {name: service, in: query, description: "Counts only the calls of this service.", schema: {type: string}}
      summary: Count the last week's calls of each service
      description: A team sees the services that it manages.
      x-privileges: [read_security]
      responses:
        "200": {description: The calls of today and the six days before., schema: {$ref: CallSummary}}

components:
  schemas:
    ServiceCallers:
      type: object
      required: [since, complete, mode, callers, unused_rules]
      properties:
        <<: &coverage
          since: {$ref: UnixMillis}
          complete: {type: boolean, description: False if the `missing_nodes` did not report their latest calls. It does not show that a node has lost its last minute in a crash.}
          missing_nodes: {$ref: Strings}
        mode: {type: string}
        callers: {type: array, items: {$ref: Calls}}
        unused_rules: {$ref: Strings}
    AccountCalls:
      type: object
      required: [since, complete, may_call, calls]
      properties:
        <<: *coverage
        may_call:
          type: array
          items:
            type: object
            required: [service, rule]
            properties: {service: {type: string}, rule: {type: string}, methods: {$ref: Strings}, paths: {$ref: Strings}, expires: {type: string, format: date-time}}
        calls: {type: array, items: {$ref: Calls}}
        truncated: {type: array, items: {type: string}, description: The namespaces that have more rules or calls than these lists show.}
    CallSummary:
      type: object
      required: [since, complete, services]
      properties:
        <<: *coverage
        services:
          type: array
          items:
            type: object
            required: [service, mode, allowed, refused]
            properties:
              service: {type: string}
              mode: {type: string}
              allowed: {type: integer, format: int64}
              refused: {type: integer, format: int64, description: "With `challenge: basic`, this omits one call without a credential for each call with one."}
              last_seen: {$ref: UnixMillis}
        refusals:
          type: array
          description: The calls of known callers that enforced services have refused in the last 24 hours, by service and reason.
          items:
            type: object
            required: [service, reason, accounts, last_seen, recent]
            properties:
              service: {type: string}
              reason: {type: string}
              accounts: {$ref: Strings, description: "Up to ten callers, the latest first."}
              unproven: {type: boolean, description: The credentials only claim to belong to these accounts.}
              calls: {$ref: Strings, description: "Up to ten calls, the latest first. Each is a method and only the first segment of a path."}
              last_seen: {$ref: UnixMillis}
              recent: {type: integer, format: int64, description: The refusals in this minute and the four before. It can include other callers' refusals for this reason.}
              partial: {type: boolean, description: "The count in recent may be too low, as when a node is down."}
    Calls:
      type: object
      required: [outcome, count, last_seen, days]
      properties:
        service: {type: string, description: Only in an account's view.}
        account: {type: string, description: "Missing for an unknown caller. A person has the form `oidc:NAME#ID`."}
        address: {type: string, description: What the gateway claims about a caller without a valid credential.}
        rule: {type: string, description: The rule that has admitted the calls.}
        outcome: {type: string, description: "`allowed` or `refused`, as mode `enforce` would decide."}
        method: {type: string, description: "Of refused calls, if it is known."}
        path: {type: string, description: "The first segment of refused calls, such as `/orders`, if it is known."}
        token: {type: string, description: "Of refused calls: `narrow`, or `bound` to a different service."}
        reason: {type: string, description: "Why the calls were refused, such as `expired`."}
        token_name: {type: string, description: Of refused calls whose secret was right.}
        fingerprint: {type: string, description: Tells unknown credentials apart.}
        claimed: {type: string, description: "The `ACCOUNT/TOKEN` that an unknown credential names, which proves nothing."}
        count: {type: integer, format: int64}
        last_seen: {$ref: UnixMillis}
        days: {type: array, description: "30 daily counts. The last is today, in UTC.", items: {type: integer, format: int64}}
