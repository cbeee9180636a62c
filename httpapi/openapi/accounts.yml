paths:
  /_security/service:
    get: &list
      operationId: listAccounts
      summary: List accounts
      description: A team sees the accounts that it manages.
      x-privileges: [read_security]
      parameters:
        - {name: type, in: query, description: "`built_in`, `user_managed`, or both with a comma between them. The default is both, but only `built_in` if the path has no namespace.", schema: {type: string}}
        - $ref: WithProfileUID
      responses:
        "200": {description: The accounts that exist., schema: {$ref: AccountsByName}}
  /_security/service/{namespace}:
    parameters: [$ref: Namespace]
    get: {<<: *list, operationId: listAccountsInNamespace, summary: List the accounts of a namespace}
  /_security/service/{namespace}/{service}:
    parameters: [$ref: Namespace, $ref: Service]
    get: {<<: *list, operationId: getAccount, summary: Get an account}
    put: {responses: {"200": {$ref: Stored}}}
    delete:
      parameters:
        - {name: force, in: query, description: "Deletes an account that has tokens or trusts. Its trusts are deleted; its tokens are refused but stay listed.", schema: {type: boolean}}
        - $ref: IfMatch
        - $ref: IfNoneMatch
        - $ref: Refresh
  /_security/_query/service:
    post: &search
      operationId: searchAccounts
      summary: Search user-managed accounts
      description: The fields are `username`, `roles`, `enabled`, `description`, `created_at`, `created_by.…`, `updated_at` and `updated_by.…`.
      x-privileges: [read_security]
      parameters: [$ref: Source, $ref: SourceContentType, $ref: WithProfileUID]
      requestBody: {$ref: SearchBody}
      responses:
        "200": {description: One page of hits., schema: {$ref: AccountHits}}
    get: {<<: *search, operationId: searchAccountsByGet}

components:
  schemas:
    AccountsByName: {type: object, description: By NAMESPACE/SERVICE., additionalProperties: {$ref: Account}}
    Account:
      type: object
      description: A built-in account has only `type` and `role_descriptor`, and a user-managed one has the rest.
      required: [type]
      x-fields: account
      properties: &account
        type: {$ref: AccountType}
        role_descriptor: {$ref: Role}
        created_at: {$ref: UnixMillis}
        created_by: {$ref: Author}
        updated_at: {$ref: UnixMillis}
        updated_by: {$ref: Author}
    AccountType: {type: string, enum: [built_in, user_managed]}
    Author:
      type: object
      required: [username, realm, realm_type]
      properties: {username: {type: string}, realm: {type: string}, realm_type: {type: string}}
    AccountHits:
      type: object
      required: [total, count, service_accounts]
      properties:
        total: {type: integer, description: The hits of all pages.}
        count: {type: integer}
        service_accounts: {type: array, items: {$ref: AccountHit}}
    AccountHit:
      type: object
      required: [username, type, roles, enabled]
      x-fields: account
      properties: {<<: *account, username: {type: string}, _sort: {$ref: SortValues}}
