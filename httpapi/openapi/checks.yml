paths:
  /_jeton/auth:
    x-common-parameters: []
    get: &check
      operationId: checkRequest
      summary: Decide whether a request may pass a gateway
      description: >-
        Send the caller's `Authorization`, by any method. At least one of `service`, `account`, `role`
        and `privilege` is required. Every parameter must hold; commas separate its alternatives.
        No response has a body.
      parameters:
        - {name: service, in: query, description: "A service as NAMESPACE/NAME, whose rules decide. Only `challenge` and `token_header` may accompany it.", schema: {type: string}}
        - {name: token_header, in: query, description: "The service's `token_header`, which the gateway sends and withholds. If it is wrong, the response is a 403.", schema: {type: string}}
        - {name: X-Forwarded-Method, in: header, description: "With `service`, the caller's method.", schema: {type: string}}
        - {name: X-Forwarded-Uri, in: header, description: "With `service`, the caller's path and query, as it sent them.", schema: {type: string}}
        - &key {name: X-Api-Key, in: header, description: "For a service, the credential of a request without `Authorization`.", schema: {type: string}}
        - &guard {name: X-Jeton-Guard, in: header, description: "For a service, asks for `X-Jeton-Yes`. A guard sends its session, or `none` while it has none. It needs `X-Jeton-Guard-Floor` with the `floor` of its lease.", schema: {type: string}}
        - {name: account, in: query, explode: false, description: "Patterns of accounts, such as `apps/*`.", schema: {$ref: Strings}}
        - {name: role, in: query, explode: false, description: Names of roles., schema: {$ref: Strings}}
        - {name: privilege, in: query, explode: false, description: "Application privileges, such as `inventory:read`.", schema: {$ref: Strings}}
        - {name: audience, in: query, description: "The service behind the gateway, which a bound token must name.", schema: {type: string}}
        - {name: users, in: query, description: "Also admits users, not only service accounts.", schema: {type: boolean}}
        - {name: challenge, in: query, description: Makes a 401 offer only Basic., schema: {type: string, enum: [basic]}}
      responses:
        "200":
          description: The request may pass.
          headers:
            Remote-User: {description: The account or the user., schema: {type: string}}
            Remote-Groups: {description: Its roles with commas between them., schema: {type: string}}
            X-Jeton-Token: {description: The name of its service token or trust., schema: {type: string}}
            X-Jeton-Trust: {description: The trust that admitted its JWT. Empty for other callers., schema: {type: string}}
            X-Jeton-Subject: {description: "The JWT's `sub`, percent-encoded. Empty for other callers.", schema: {type: string}}
            Authorization: {description: "For a service, the value that it may get in place of the caller's. It is empty without `forward_keys`. With a `token_header`, it is the caller's own, unless that repeats the token or has the form of an access token.", schema: {type: string}}
            X-Api-Key: {description: Like `Authorization`., schema: {type: string}}
            X-Jeton-Any-Path: {description: "For a service, `true` if the path has not decided. Otherwise the gateway must remove the headers that change a path.", schema: {type: string}}
            X-Jeton-Token-Header: {description: "With `X-Jeton-Guard`, the service's `token_header` if the guard has stated a different one. A 403 has it too.", schema: {type: string}}
            X-Jeton-Yes: {description: "With `X-Jeton-Guard`, a `GuardYes` as JSON.", schema: {type: string}}
        "401": {description: The credential is missing or invalid., headers: {WWW-Authenticate: {$ref: Challenge}}}
        "403": {description: "The caller does not meet the requirement, or the requirement is invalid."}
        default: {description: "A 503: this node cannot decide, so ask another one.", headers: {Retry-After: {$ref: RetryAfter}}}
  /_jeton/auth/{path}:
    x-common-parameters: []
    parameters:
      - &path {name: path, in: path, required: true, description: "The caller's path, which may have slashes.", schema: {type: string}}
    get:
      <<: *check
      operationId: checkRequestWithPath
      summary: Decide for a gateway that appends the caller's path
      description: For Envoy. Any method works, and the query is ignored, because it is the caller's.
      parameters:
        - {name: X-Jeton-Require, in: header, required: true, description: "The requirement, written like the query of `/_jeton/auth`.", schema: {type: string}}
  /_jeton/check/{namespace}/{name}/{path}:
    x-common-parameters: []
    parameters:
      - &namespace {name: namespace, in: path, required: true, description: The part of the service's name before the slash., schema: {type: string}}
      - $ref: Name
      - *path
    get:
      <<: *check
      operationId: checkService
      summary: Decide by a service's rules, for a gateway that can state only a path
      description: >-
        The method and `path` are the caller's, and no header can replace them. Without `path`, nothing is
        public, and only rules without methods and paths match.
      parameters: [*key, *guard]
  /_jeton/service/{namespace}/{name}/_explain:
    parameters: [*namespace, $ref: Name]
    post:
      operationId: explainService
      summary: Explain which rule of a service admits a request, or why none does
      description: A team may ask about its services, and about its accounts. It learns no more about those of others than a call would reveal.
      x-privileges: [read_security]
      requestBody:
        required: true
        schema:
          type: object
          properties:
            account: {type: string, description: "The caller. Without it, the request has no credential."}
            roles: {$ref: Strings, description: The roles to which its credential is narrowed.}
            people: {$ref: Strings, description: "Asks about a person with these roles, in place of `account` and `roles`."}
            method: {type: string}
            path: {type: string, description: As the caller would send it.}
      responses:
        "200": {description: What mode `enforce` would decide., schema: {$ref: ServiceExplanation}}
  /_security/_authenticate:
    get:
      operationId: authenticate
      summary: Show who the caller is
      responses:
        "200": {description: The caller., schema: {$ref: Authentication}}
  /_security/user/_privileges:
    get:
      operationId: getOwnPrivileges
      summary: List the caller's privileges
      responses:
        "200": {description: What all its roles grant., schema: {$ref: UserPrivileges}}
  /_security/user/_has_privileges:
    post: &has
      operationId: hasPrivileges
      summary: Ask whether the caller has privileges
      parameters: [$ref: Source, $ref: SourceContentType]
      requestBody: {description: Required unless `source` is given., schema: {$ref: PrivilegesQuestion}}
      responses:
        "200": {description: An answer for each privilege., schema: {$ref: PrivilegesAnswer}}
    get: {<<: *has, operationId: hasPrivilegesByGet}
  /_security/user/{username}/_has_privileges:
    parameters: [$ref: Username]
    post: &named {<<: *has, operationId: userHasPrivileges, summary: "Ask the same, with the caller's own name"}
    get: {<<: *named, operationId: userHasPrivilegesByGet}

components:
  schemas:
    Authentication:
      type: object
      required: [username, roles, full_name, email, metadata, enabled, authentication_realm, lookup_realm, authentication_type]
      properties:
        username: {type: string, description: "A user, or an account as NAMESPACE/SERVICE."}
        roles: {$ref: Strings}
        full_name: {type: [string, "null"]}
        email: {type: [string, "null"]}
        token:
          type: object
          description: The account's service token or trust. A user's access token has only `managed_by`.
          properties:
            name: {type: string}
            type: {$ref: CredentialType}
            managed_by: {type: string, enum: [elasticsearch], description: Only with `compatible-with=8` or `9`.}
        metadata: {$ref: Metadata}
        enabled: {type: boolean}
        authentication_realm: {$ref: Realm}
        lookup_realm: {$ref: Realm, description: It differs if the caller runs as another user.}
        authentication_type: {type: string, enum: [realm, token]}
    ServiceExplanation:
      type: object
      required: [outcome, observed, reasons]
      properties:
        outcome: {type: string, enum: [allowed, public, refused, unknown], description: "`unknown` depends on roles that you may not see."}
        rule: {type: string, description: The rule that admits the request.}
        observed: {type: boolean, description: "Even a refused request passes, without an identity."}
        reasons: {$ref: Strings, description: Sentences for people.}
    CredentialType: {type: string, enum: [_service_account_index, _service_account_file, _service_account_trust]}
    Realm: {type: object, required: [name, type], properties: {name: {type: string}, type: {type: string}}}
    PrivilegesQuestion:
      type: object
      properties:
        cluster: {$ref: Strings}
        index: {type: array, items: {$ref: IndexGrant}}
        application: {type: array, items: {$ref: ApplicationGrant}}
    PrivilegesAnswer:
      type: object
      required: [username, has_all_requested, cluster, index, application]
      properties:
        username: {type: string}
        has_all_requested: {type: boolean}
        cluster: {$ref: Granted}
        index: {type: object, description: By index., additionalProperties: {$ref: Granted}}
        application:
          type: object
          description: By application, then by resource.
          additionalProperties: {type: object, additionalProperties: {$ref: Granted}}
    Granted: {type: object, description: By privilege., additionalProperties: {type: boolean}}
    UserPrivileges:
      type: object
      required: [cluster, global, indices, applications, run_as]
      properties:
        cluster: {$ref: Strings}
        global: {type: array, items: {$ref: GlobalGrant}}
        indices: {type: array, items: {$ref: UserIndexGrant}}
        applications: {type: array, items: {$ref: ApplicationGrant}}
        run_as: {$ref: Strings}
        remote_indices: {type: array, items: {$ref: UserIndexGrant}}
        remote_cluster: {type: array, items: {$ref: RemoteClusterGrant}}
    UserIndexGrant:
      type: object
      required: [names, privileges, allow_restricted_indices]
      properties:
        names: {$ref: Strings}
        privileges: {$ref: Strings}
        field_security: {type: array, items: {$ref: FieldSecurity}}
        query: {$ref: Strings}
        allow_restricted_indices: {type: boolean}
        clusters: {$ref: Strings, description: Only in `remote_indices`.}
