# The root of the document. openapi.go explains the abbreviations in these files.
openapi: 3.1.0
info:
  title: Jeton
  version: "1"
  summary: A replicated token store for machine credentials.
  license: {name: Apache License 2.0, identifier: Apache-2.0}
  description: |
    Any node answers any request. Send a service token, an access token or a workload's JWT as
    `Authorization: Bearer`, or a user's name and password as `Basic`.

    A 503 means that nothing was decided or changed: send the request again, to any node. A 500 of the
    type `outcome_unknown_exception` means that the change may have happened, and its reason says how
    to find out. Once a revocation is acknowledged, no node accepts the credential.

    Programs should read an error's code instead of its reason. The header `X-Jeton-Error` has the code and
    its details, encoded like a query: `code=unknown_setting&setting=colour`. The OpenAPI document lists the codes.
    Most errors have the code `other`: tell those apart by their status and their `type`.

    Later releases may add fields to responses, and `filter_path` removes even required ones. The
    schemas give one spelling of each request, although Jeton also accepts Elasticsearch's other ones,
    such as a string in place of a list, or `?force` for `?force=true`.
servers:
  - {url: /, description: The node that serves this document.}
security:
  - bearer: []
  - basic: []
  - oauth: []
tags:
  - {name: accounts, x-displayName: Service accounts, description: A service account is a machine's identity and has its roles.}
  - {name: tokens, x-displayName: Service tokens, description: A service token is a long-lived credential of an account.}
  - {name: checks, x-displayName: Checking a caller, description: "Gateways and services ask who a caller is, and what it may do."}
  - {name: oauth, x-displayName: Access tokens, description: An access token is a short-lived credential of OAuth 2.0.}
  - {name: workloads, x-displayName: Issuers and trusts, description: A trust lets the JWTs of an issuer act as an account.}
  - {name: budgets, x-displayName: Budgets, description: Each namespace has a budget for what it stores.}
  - {name: calls, x-displayName: Callers of services, description: Nodes count who calls which service.}
  - {name: guards, x-displayName: Guards, description: A guard decides the requests of one service under a lease from a node.}
  - {name: fleet, x-displayName: The fleet, description: Guards and proxies report to the nodes.}
  - {name: users, x-displayName: Users, description: A user logs in with a password.}
  - {name: people, x-displayName: People, description: A person signs in through the OpenID Connect provider.}
  - {name: roles, x-displayName: Roles and privileges, description: A role grants privileges on Jeton and on your applications.}
  - {name: config, x-displayName: Configuration and audit log, description: "These routes show how the cluster is configured, and who did what."}
  - {name: cluster, x-displayName: Cluster, description: "Operators manage members, certificates and backups."}
  - {name: monitoring, x-displayName: Monitoring, description: These routes report on a node or on the cluster.}

x-common-parameters:
  - $ref: Timeout
  - $ref: FilterPath
  - $ref: Pretty
  - $ref: Format
  - $ref: Human
  - $ref: ErrorTrace

components:
  securitySchemes:
    bearer: {type: http, scheme: bearer, description: "A service token, an access token, or a JWT that a trust admits."}
    basic: {type: http, scheme: basic, description: "A user's name and password. `/oauth2/…` and `/_jeton/auth` also take an account and its token."}
    oauth:
      type: oauth2
      description: The client's id is an account, and its secret is a service token. Scopes are the names of roles.
      flows: {clientCredentials: {tokenUrl: /oauth2/token, scopes: {}}}

  parameters:
    Timeout: {name: timeout, in: query, description: "Limits the whole request, from `100ms` to `5m`.", schema: {$ref: Duration}}
    FilterPath: {name: filter_path, in: query, description: "Keeps only these fields of the response, such as `count,*.name`. A leading `-` removes one.", schema: {type: string}}
    Pretty: {name: pretty, in: query, description: Indents the response., schema: {type: boolean}}
    Format: {name: format, in: query, description: Has no effect., schema: {type: string, enum: [json]}}
    Human: {name: human, in: query, description: Has no effect., schema: {type: boolean}}
    ErrorTrace: {name: error_trace, in: query, description: Has no effect., schema: {type: boolean}}

    Namespace: {name: namespace, in: path, required: true, description: The part of the account's name before the slash., schema: {type: string}}
    Service: {name: service, in: path, required: true, description: The part of the account's name after the slash., schema: {type: string}}
    Name: {name: name, in: path, required: true, description: The record's name., schema: {type: string}}
    Names: {name: name, in: path, required: true, description: "One name, or several with commas between them.", schema: {type: string}}
    Refresh: {name: refresh, in: query, description: "Has no effect: an acknowledged change is visible at every node.", schema: {type: string, enum: ["true", "false", wait_for]}}
    IfMatch: {name: if_match, in: query, description: "An `etag` of `GET /_jeton/config`, or `*` for any. If the record does not have it, the response is a 412. The header `If-Match` works too.", schema: {type: string}}
    IfNoneMatch: {name: if_none_match, in: query, description: "With `*`, the response is a 412 if the record exists.", schema: {type: string, pattern: '^\*$'}}
    TokenMatch: {name: match, in: query, description: "Lists only the tokens of this namespace or account, or the token `NAMESPACE/SERVICE/NAME`. `*` matches any characters.", schema: {type: string}}
    UnusedFor: {name: unused_for, in: query, description: Lists only what has not been used for this time., schema: {$ref: Duration}}
    Source: {name: source, in: query, description: "The body, for clients that cannot send one. It needs `source_content_type`.", schema: {type: string}}
    SourceContentType: {name: source_content_type, in: query, description: "The media type of `source`: `application/json`.", schema: {type: string}}
    WithProfileUID: {name: with_profile_uid, in: query, description: Has no effect., schema: {type: boolean}}
    MasterTimeout: {name: master_timeout, in: query, description: Has no effect., schema: {$ref: Duration}}

  headers:
    Confirmed: {description: "After a revocation, how many members have applied it, such as `2/3`. The others refuse the credential too, unless `X-Jeton-Pending` is set.", schema: {type: string}}
    Pending: {description: "The services at which a revocation may not have taken effect yet, such as `shop/catalog;until=1767225840000`, separated by commas. `*` stands for further ones.", schema: {type: string}}
    Note: {description: "After revoking a credential of a service with automatic TLS, a sentence that says that its certificates stay valid.", schema: {type: string}}
    Namesake: {description: "It is `true` if a node's files have the name of the user or role, or may have. `X-Jeton-Warning` names those nodes.", schema: {type: string}}
    Warning: {description: "A sentence about the result, for example that a budget is 80% full, or that a node's latest uses are missing.", schema: {type: string}}
    Challenge: {description: "With a 401, the schemes that the node accepts, and why it refused a JWT.", schema: {type: string}}
    ErrorCode:
      description: >-
        `code` is `duplicate_url`, `expiry_required`, `forbidden`, `leftover_tokens`, `not_backup`, `not_service_account`,
        `reserved_metadata`, `reserved_namespace`, `reserved_role`, `reserved_user`, `setting_too_low`, `token_name_pattern`, `tokens_disabled`,
        `unconfirmed`, `undeletable_user`, `unknown_field`, `unknown_issuer`, `unknown_kind`, `unknown_parameter`, `unknown_privilege`,
        `unknown_role_field`, `unknown_route`, `unknown_setting`, `unknown_user` or `other`. Later releases may add codes. `unknown_setting`
        has the detail `setting`. `forbidden` has `caller`, and may have `roles`, `undefined_roles`, `privileges` and
        `because`. The details are omitted if they exceed 2 KB, or if the reason was redacted.
      schema: {type: string}
    RetryAfter: {description: "With a 503, the seconds to wait.", schema: {type: integer}}

  requestBodies:
    SearchBody: {description: "Without a body, the search matches everything.", schema: {$ref: Search}}

  responses:
    Failure:
      description: >-
        400: the request is invalid. 401: so is the credential. 403: the caller lacks a privilege.
        404: there is no such record. 409: the change conflicts with the state, or needs every node
        to be upgraded. 412: a condition does not hold. 413: the body is too long. 500: the change
        may have happened. 503: nothing has happened, so try again.
      headers: {WWW-Authenticate: {$ref: Challenge}, Retry-After: {$ref: RetryAfter}, X-Jeton-Error: {$ref: ErrorCode}}
      schema: {$ref: Error}
    Stored: {description: The record is stored., headers: {X-Jeton-Warning: {$ref: Warning}}, schema: {$ref: Created}}
    Deleted: {description: The record is deleted., headers: {X-Jeton-Confirmed: {$ref: Confirmed}, X-Jeton-Pending: {$ref: Pending}, X-Jeton-Note: {$ref: Note}, X-Jeton-Namesake: {$ref: Namesake}}, schema: {$ref: Found}}
    NothingDeleted:
      description: There is no such record, and no node uses one any more.
      headers: {X-Jeton-Confirmed: {$ref: Confirmed}, X-Jeton-Pending: {$ref: Pending}}
      schema: {$ref: Found}
    NoneFound: {description: None of the named records exists., schema: {$ref: Empty}}
    Done: {description: The change is in force., headers: {X-Jeton-Namesake: {$ref: Namesake}}, schema: {$ref: Empty}}
    Accepted: {description: The request is accepted., schema: {$ref: Acknowledged}}
    Cleared: {description: The nodes that answered., schema: {$ref: ClearedCache}}

  schemas:
    Duration: {type: string, description: "A whole number and a unit: `d`, `h`, `m`, `s` or `ms`.", examples: [90d]}
    UnixMillis: {type: integer, format: int64, description: A time in milliseconds since 1970.}
    Strings: {type: array, items: {type: string}}
    Metadata: {type: object, additionalProperties: true, description: "Your own data. Keys that begin with `_` are reserved."}
    Empty: {type: object, additionalProperties: false}
    Created:
      type: object
      required: [created]
      properties:
        created: {type: boolean, description: False if a record of this name existed before.}
    Found: {type: object, required: [found], properties: {found: {type: boolean}}}
    Acknowledged: {type: object, required: [acknowledged], properties: {acknowledged: {type: boolean}}}
    Creator:
      type: object
      required: [principal, realm]
      properties: {principal: {type: string}, realm: {type: string}}

    Error:
      type: object
      required: [error]
      properties:
        error:
          description: Only an error of HTTP itself, such as a wrong method or media type, is a string.
          oneOf: [{$ref: ErrorDetail}, {$ref: ErrorText}]
        status: {type: integer}
    ErrorText: {type: string}
    ErrorDetail:
      type: object
      required: [type, reason]
      properties:
        type: {type: string, description: "The kind of error, such as `security_exception`."}
        reason: {type: string, description: "What happened, and what to do."}
        root_cause: {type: array, items: {$ref: ErrorDetail}}
        caused_by: {$ref: ErrorDetail}
        header:
          type: object
          description: Repeats the challenges of a 401.
          properties:
            WWW-Authenticate: {type: [string, array], items: {type: string}}
        additional_unsuccessful_credentials: {type: string}
        restore_id: {type: string, description: The restore whose outcome is unknown.}
        disabled.feature: {type: string}
        index: {type: string, description: "A constant, as in Elasticsearch's conflicts."}
        index_uuid: {type: string, description: A constant.}
        shard: {type: string, description: A constant.}

    Search:
      type: object
      properties:
        query:
          type: object
          additionalProperties: true
          description: >-
            One of Elasticsearch's queries `match_all`, `bool`, `term`, `terms`, `prefix`, `wildcard`,
            `exists`, `ids`, `range`, `match` and `simple_query_string`.
        from: {type: integer, minimum: 0}
        size: {type: integer, minimum: 0}
        sort:
          type: array
          description: 'Each item is a field, or an object such as `{"username":"desc"}`.'
          items: {type: [string, object], additionalProperties: true}
        search_after: {$ref: SortValues}
    SortValues: {type: array, items: {}, description: "The values by which a hit is sorted. Send those of the last hit as `search_after` for the next page."}

    NodeCounts:
      type: object
      description: How many nodes were asked, and how many answered.
      required: [total, successful, failed]
      properties:
        total: {type: integer}
        successful: {type: integer}
        failed: {type: integer}
        failures: {type: array, items: {$ref: NodeFailure}}
    NodeFailure:
      type: object
      required: [type, reason, node_id, caused_by]
      properties: {type: {type: string}, reason: {type: string}, node_id: {type: string}, caused_by: {$ref: ErrorDetail}}
    ClearedCache:
      type: object
      required: [_nodes, cluster_name, nodes]
      properties:
        _nodes: {$ref: NodeCounts, x-go-name: NodeCounts}
        cluster_name: {type: string}
        nodes:
          type: object
          description: By the id of the node.
          additionalProperties: {type: object, required: [name], properties: {name: {type: string}}}
