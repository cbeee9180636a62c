paths:
  /_jeton/whoami:
    get:
      operationId: whoAmI
      summary: Say who the caller is, with which roles, and why
      responses:
        "200": {description: The caller., schema: {$ref: WhoAmI}}
  /_jeton/person:
    get:
      operationId: listPeople
      summary: List the people who have signed in
      x-privileges: [read_security]
      parameters:
        - name: name
          in: query
          description: Selects the people who have or had this name, in any case, or the one with this username. The list then includes those who were deleted.
          schema: {type: string}
        - name: earlier_provider
          in: query
          description: Selects the disabled people, including deleted ones, who last signed in under a different `op.issuer` or `rp.client_id` from this node's. It cannot be combined with `name`.
          schema: {type: boolean}
      responses:
        "200":
          description: The people, in the order of their names.
          schema:
            type: object
            required: [people]
            properties:
              people: {type: array, items: {$ref: Person}}
  /_jeton/person/{username}:
    parameters: [$ref: PersonUsername]
    delete:
      operationId: deletePerson
      summary: Forget a person's claims, and end their sessions
      description: The person can sign in again, unless they are disabled before or afterwards.
      x-privileges: [manage_security]
      responses: {"200": {$ref: Deleted}, "404": {$ref: NothingDeleted}}
  /_jeton/person/{username}/_disable:
    parameters: [$ref: PersonUsername]
    put: &disable
      operationId: disablePerson
      summary: Disable a person, and end their sessions
      description: They stay disabled under a new name, after they are deleted, and after a restore.
      x-privileges: [manage_security]
      responses:
        "200": {description: The change was made., schema: {$ref: PersonFound}}
        "404": {description: There is no such person., schema: {$ref: PersonFound}}
    post: {<<: *disable, operationId: disablePersonByPost}
  /_jeton/person/{username}/_enable:
    parameters: [$ref: PersonUsername]
    put: &enable
      <<: *disable
      operationId: enablePerson
      summary: Let a person sign in again
      description: Their earlier sessions stay revoked.
    post: {<<: *enable, operationId: enablePersonByPost}

components:
  parameters:
    PersonUsername:
      name: username
      in: path
      required: true
      description: The form `oidc:NAME#ID`, percent-encoded. The ID alone selects the person.
      schema: {type: string}
  schemas:
    PersonFound:
      type: object
      required: [found]
      properties:
        found: {type: boolean}
    Person:
      type: object
      required: [username, name, roles, mappings, enabled]
      properties:
        username: {type: string, description: "`oidc:NAME#ID`, as in headers and the audit log."}
        name: {type: string, description: Two people can have the same one.}
        issuer: {type: string}
        subject: {type: string}
        groups: {type: array, items: {type: string}, description: Those of the last sign-in. Absent if the provider did not send them.}
        roles: {type: array, items: {type: string}}
        mappings:
          type: object
          description: For each role, the role mappings that give it.
          additionalProperties: {type: array, items: {type: string}}
        undecided:
          type: array
          items: {type: string}
          description: Sentences about the mappings that give no role because a claim is missing or spelled differently. A list of all people leaves them out.
        last_sign_in: {type: integer, format: int64, description: Unix milliseconds.}
        enabled: {type: boolean}
        deleted: {type: boolean, description: "The person was deleted, and is remembered only so that they can be disabled, or stay so."}
        earlier_names: {type: array, items: {type: string}}
        name_unverified: {type: boolean, description: The provider has not verified the name.}
        only_claimed: {type: boolean, description: "In a search by name: the provider verifies addresses, but has not verified that name for this person. Somebody else is probably meant."}
    WhoAmI:
      type: object
      required: [username, type, roles]
      properties:
        username: {type: string}
        type: {type: string, enum: [person, user, service_account]}
        roles: {type: array, items: {type: string}}
        missing_roles: {type: array, items: {type: string}, description: The roles that do not exist.}
        token: {type: string, description: The name of the service token or the trust.}
        expiration: {type: integer, format: int64, description: "When the session or the token expires, in Unix milliseconds."}
        person: {$ref: Person}
