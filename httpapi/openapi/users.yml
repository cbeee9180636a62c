paths:
  /_security/user:
    get: &list
      operationId: listUsers
      summary: List users
      x-privileges: [read_security]
      parameters: [$ref: WithProfileUID]
      responses:
        "200": &users {description: The users that exist., schema: {$ref: UsersByName}}
  /_security/user/{username}:
    parameters: [$ref: Username]
    get:
      <<: *list
      operationId: getUsers
      summary: Get users by name
      description: Commas separate several names. For one name, the header `ETag` has the value for `If-Match`.
      responses: {"200": *users, "404": {$ref: NoneFound}}
    put: &put
      operationId: putUser
      summary: Create or replace a user
      x-privileges: [manage_security]
      parameters: [$ref: IfMatch, $ref: IfNoneMatch, $ref: Refresh]
      requestBody: {required: true, schema: {$ref: UserSettings}}
      responses: {"200": {$ref: Stored}}
    post: {<<: *put, operationId: putUserByPost}
    delete:
      operationId: deleteUser
      summary: Delete a user
      x-privileges: [manage_security]
      parameters: [$ref: Refresh]
      responses: {"200": {$ref: Deleted}, "404": {$ref: NothingDeleted}}
  /_security/user/_password:
    put: &own
      operationId: changeOwnPassword
      summary: Change the caller's password
      description: The caller must have logged in with the old one.
      parameters: [$ref: Refresh]
      requestBody: {required: true, schema: {$ref: NewPassword}}
      responses: {"200": {$ref: Done}}
    post: {<<: *own, operationId: changeOwnPasswordByPost}
  /_security/user/{username}/_password:
    parameters: [$ref: Username]
    put: &password
      <<: *own
      operationId: changePassword
      summary: Change a user's password
      description: Users who log in with their password may change it.
      x-privileges: [manage_security]
    post: {<<: *password, operationId: changePasswordByPost}
  /_security/user/{username}/_enable:
    parameters: [$ref: Username]
    put: &enable
      operationId: enableUser
      summary: Enable a user
      x-privileges: [manage_security]
      parameters: [$ref: Refresh]
      responses: {"200": {$ref: Done}}
    post: {<<: *enable, operationId: enableUserByPost}
  /_security/user/{username}/_disable:
    parameters: [$ref: Username]
    put: &disable {<<: *enable, operationId: disableUser, summary: Disable a user}
    post: {<<: *disable, operationId: disableUserByPost}
  /_security/_query/user:
    post: &search
      operationId: searchUsers
      summary: Search users
      description: The fields are `username`, `roles`, `full_name`, `email` and `enabled`.
      x-privileges: [read_security]
      parameters:
        - $ref: Source
        - $ref: SourceContentType
        - $ref: WithProfileUID
        - {name: typed_keys, in: query, description: Has no effect., schema: {type: boolean}}
      requestBody: {$ref: SearchBody}
      responses:
        "200": {description: One page of hits., schema: {$ref: UserHits}}
    get: {<<: *search, operationId: searchUsersByGet}
  /_security/realm/{realms}/_clear_cache:
    parameters:
      - {name: realms, in: path, required: true, description: "Names with commas between them, or `_all`.", schema: {type: string}}
    post:
      operationId: clearRealmCache
      summary: Make all nodes forget verified passwords
      x-privileges: [manage_security]
      parameters:
        - {name: usernames, in: query, description: "Has no effect: the cache is cleared for all users.", schema: {type: string}}
      responses: {"200": {$ref: Cleared}}

components:
  parameters:
    Username: {name: username, in: path, required: true, description: The user's name., schema: {type: string}}

  schemas:
    NewPassword:
      type: object
      description: It has one of the two fields.
      properties: &newPassword
        password: {type: string, format: password}
        password_hash: {type: string, description: "Made with `bcrypt`, `pbkdf2` or `pbkdf2_stretch`."}
    User:
      type: object
      required: &always [username, roles, full_name, email, metadata, enabled]
      properties: &user
        username: {type: string}
        roles: {$ref: Strings}
        full_name: {type: [string, "null"]}
        email: {type: [string, "null"]}
        metadata: {$ref: Metadata}
        enabled: {type: boolean}
    UserSettings:
      type: object
      description: A new user needs a password or its hash. An existing one keeps its password without them. Unless the request is conditional, an omitted `enabled` keeps its value too.
      required: [roles]
      properties: {<<: [*user, *newPassword]}
    UsersByName: {type: object, additionalProperties: {$ref: User}}
    UserHits:
      type: object
      required: [total, count, users]
      properties:
        total: {type: integer, description: The hits of all pages.}
        count: {type: integer}
        users: {type: array, items: {$ref: UserHit}}
    UserHit: {type: object, required: *always, properties: {<<: *user, _sort: {$ref: SortValues}}}
