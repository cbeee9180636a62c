paths:
  /_security/role:
    get: &list
      operationId: listRoles
      summary: List roles
      x-privileges: [read_security]
      responses:
        "200": &roles {description: The roles that exist., schema: {$ref: RolesByName}}
    post:
      operationId: putRoles
      summary: Create or replace up to 1,000 roles
      description: Each role is a separate change.
      x-privileges: [manage_security]
      parameters: [$ref: Refresh]
      requestBody: {required: true, schema: {type: object, required: [roles], properties: {roles: {$ref: RolesByName}}}}
      responses: &bulk
        "200": {description: The outcome for each role., schema: {$ref: RoleOutcomes}}
    delete:
      operationId: deleteRoles
      summary: Delete up to 1,000 roles
      description: Each role is a separate change.
      x-privileges: [manage_security]
      parameters: [$ref: Refresh]
      requestBody: {required: true, schema: {type: object, required: [names], properties: {names: {$ref: Strings}}}}
      responses: *bulk
  /_security/role/{name}:
    parameters: [$ref: Name]
    get:
      <<: *list
      operationId: getRoles
      summary: Get roles by name
      description: Commas separate several names.
      responses: {"200": *roles, "404": {$ref: NoneFound}}
    put: &put
      operationId: putRole
      summary: Create or replace a role
      x-privileges: [manage_security]
      parameters: [$ref: IfMatch, $ref: IfNoneMatch, $ref: Refresh]
      requestBody: {required: true, schema: {$ref: Role}}
      responses:
        "200": {description: The role is stored., schema: {type: object, required: [role], properties: {role: {$ref: Created}}}}
    post: {<<: *put, operationId: putRoleByPost}
    delete:
      operationId: deleteRole
      summary: Delete a role
      x-privileges: [manage_security]
      parameters: [$ref: IfMatch, $ref: IfNoneMatch, $ref: Refresh]
      responses: {"200": {$ref: Deleted}, "404": {$ref: NothingDeleted}}
  /_security/role/{name}/_clear_cache:
    parameters: [$ref: Names]
    post: &clear
      operationId: clearRoleCache
      summary: Do nothing, since nothing is cached
      x-privileges: [manage_security]
      responses: {"200": {$ref: Cleared}}
  /_security/_query/role:
    post: &search
      operationId: searchRoles
      summary: Search roles
      description: The fields are `name`, `description`, `metadata` and `applications.…`.
      x-privileges: [read_security]
      parameters: [$ref: Source, $ref: SourceContentType]
      requestBody: {$ref: SearchBody}
      responses:
        "200": {description: One page of hits., schema: {$ref: RoleHits}}
    get: {<<: *search, operationId: searchRolesByGet}
  /_jeton/role:
    get:
      operationId: listRoleNames
      summary: List the names of roles, with those of this node's roles.yml
      description: A team gets those that it may grant.
      x-privileges: [read_security]
      responses:
        "200": {description: The names., schema: {type: object, required: [roles], properties: {roles: {$ref: Strings}}}}
  /_jeton/role/{name}/holders:
    parameters: [$ref: Name]
    get:
      operationId: listRoleHolders
      summary: List the accounts and users that have a role
      x-privileges: [read_security]
      responses:
        "200": {description: Their names., schema: {$ref: RoleHolders}}

  /_security/role_mapping:
    get: &listMappings
      operationId: listRoleMappings
      summary: List role mappings
      x-privileges: [read_security]
      responses:
        "200": &mappings {description: The role mappings that exist., schema: {$ref: RoleMappingsByName}}
  /_security/role_mapping/{name}:
    parameters: [$ref: Name]
    get:
      <<: *listMappings
      operationId: getRoleMappings
      summary: Get role mappings by name
      description: Commas separate several names.
      responses: {"200": *mappings, "404": {$ref: NoneFound}}
    put: &putMapping
      operationId: putRoleMapping
      summary: Create or replace a role mapping
      description: It applies at once to people who are signed in. `role_templates` are refused.
      x-privileges: [manage_security]
      parameters: [$ref: IfMatch, $ref: IfNoneMatch, $ref: Refresh]
      requestBody: {required: true, schema: {$ref: RoleMappingSettings}}
      responses: {"200": {$ref: RoleMappingStored}}
    post: {<<: *putMapping, operationId: putRoleMappingByPost}

  /_security/privilege:
    get: &privileges
      operationId: listPrivileges
      summary: List application privileges
      x-privileges: [read_security]
      responses:
        "200": &found {description: The privileges that exist., schema: {$ref: PrivilegesByApplication}}
    put: &putPrivileges
      operationId: putPrivileges
      summary: Create or replace application privileges
      description: Each privilege is a separate change. After a 500, repeat the request.
      x-privileges: [manage_security]
      parameters: [$ref: Refresh]
      requestBody: {required: true, schema: {$ref: PrivilegesByApplication}}
      responses:
        "200":
          description: By application, then by name.
          schema: {type: object, additionalProperties: {type: object, additionalProperties: {$ref: Created}}}
    post: {<<: *putPrivileges, operationId: putPrivilegesByPost}
  /_security/privilege/_builtin:
    get:
      operationId: listBuiltinPrivileges
      summary: List the names of cluster and index privileges
      x-privileges: [read_security]
      responses:
        "200":
          description: The names.
          schema:
            type: object
            required: [cluster, index, remote_cluster]
            properties: {cluster: {$ref: Strings}, index: {$ref: Strings}, remote_cluster: {$ref: Strings}}
  /_security/privilege/{application}:
    parameters: [$ref: Application]
    get: {<<: *privileges, operationId: listApplicationPrivileges, summary: List the privileges of an application}
  /_security/privilege/{application}/{name}:
    parameters: [$ref: Application, $ref: Names]
    get:
      <<: *privileges
      operationId: getPrivileges
      summary: Get privileges by name
      responses: {"200": *found, "404": {$ref: NoneFound}}
    delete:
      operationId: deletePrivileges
      summary: Delete privileges
      x-privileges: [manage_security]
      parameters: [$ref: Refresh]
      responses:
        "200": {description: At least one existed., schema: {$ref: DeletedPrivileges}}
        "404": {description: None existed., schema: {$ref: DeletedPrivileges}}
  /_security/privilege/{application}/_clear_cache:
    parameters: [$ref: Application]
    post: {<<: *clear, operationId: clearPrivilegeCache}

components:
  responses:
    RoleMappingStored:
      description: The role mapping is stored.
      schema: {type: object, required: [role_mapping], properties: {role_mapping: {$ref: Created}, warnings: {$ref: Strings}}}
  parameters:
    Application: {name: application, in: path, required: true, description: The application's name., schema: {type: string}}

  schemas:
    Role:
      type: object
      properties: &role
        description: {type: string}
        cluster: {$ref: Strings, description: "Privileges on Jeton itself, such as `manage_security`, or patterns of actions."}
        applications: {type: array, description: Gateways enforce these., items: {$ref: ApplicationGrant}}
        global: {$ref: GlobalGrant}
        run_as: {$ref: Strings, description: Patterns of the users as whom the holder may act.}
        metadata: {$ref: Metadata}
        transient_metadata: {type: object, additionalProperties: true, description: Ignored in a request.}
        indices: {type: array, description: "These are stored and reported, but protect nothing.", items: {$ref: IndexGrant}}
        remote_indices: {type: array, items: {$ref: RemoteIndexGrant}}
        remote_cluster: {type: array, items: {$ref: RemoteClusterGrant}}
    RolesByName: {type: object, additionalProperties: {$ref: Role}}
    ApplicationGrant:
      type: object
      required: [application, privileges, resources]
      properties: {application: {type: string}, privileges: {$ref: Strings}, resources: {$ref: Strings}}
    GlobalGrant:
      type: object
      properties:
        service_account: {type: object, properties: {manage: {$ref: Delegation}}}
        application: {type: object, properties: {manage: {$ref: ApplicationPatterns}}}
        profile: {type: object, properties: {write: {$ref: ApplicationPatterns}}}
    Delegation:
      type: object
      description: Lets a team manage accounts, with their tokens and trusts.
      required: [names, roles]
      properties:
        names: {$ref: Strings, description: "Patterns of accounts, such as `shop/*`."}
        roles: {$ref: Strings, description: Patterns of the roles that the team may give them.}
    ApplicationPatterns: {type: object, required: [applications], properties: {applications: {$ref: Strings}}}
    IndexGrant:
      type: object
      required: [names, privileges]
      properties: &index
        names: {$ref: Strings}
        privileges: {$ref: Strings}
        field_security: {$ref: FieldSecurity}
        query: {type: string, description: A query as JSON.}
        allow_restricted_indices: {type: boolean}
    RemoteIndexGrant: {type: object, required: [clusters, names, privileges], properties: {<<: *index, clusters: {$ref: Strings}}}
    FieldSecurity: {type: object, required: [grant], properties: {grant: {$ref: Strings}, except: {$ref: Strings}}}
    RemoteClusterGrant: {type: object, required: [clusters, privileges], properties: {clusters: {$ref: Strings}, privileges: {$ref: Strings}}}
    RoleOutcomes:
      type: object
      description: An outcome that no role had is absent.
      properties:
        created: {$ref: Strings}
        updated: {$ref: Strings}
        noop: {$ref: Strings}
        deleted: {$ref: Strings}
        not_found: {$ref: Strings}
        errors:
          type: object
          required: [count, details]
          properties:
            count: {type: integer}
            details: {type: object, description: By role., additionalProperties: {$ref: ErrorDetail}}
    RoleHits:
      type: object
      required: [total, count, roles]
      properties:
        total: {type: integer, description: The hits of all pages.}
        count: {type: integer}
        roles: {type: array, items: {$ref: RoleHit}}
    RoleHit: {type: object, required: [name], properties: {<<: *role, name: {type: string}, _sort: {$ref: SortValues}}}
    RoleMappingSettings:
      properties:
        role_templates: {type: array, maxItems: 0, items: {type: object}, description: Only an empty list is accepted.}
    RoleMappingsByName: {type: object, additionalProperties: {$ref: RoleMappingSettings}}
    RoleHolders:
      type: object
      required: [service_accounts, users, file_users]
      properties:
        service_accounts: {$ref: Strings}
        users: {$ref: Strings}
        file_users: {$ref: Strings, description: Only those of this node.}
        role_mappings: {$ref: Strings, description: Those that give the role to people. It is left out if there are none.}
    ApplicationPrivilege:
      type: object
      required: [actions]
      properties:
        application: {type: string, description: Optional in a request.}
        name: {type: string, description: Optional in a request.}
        actions: {$ref: Strings}
        metadata: {$ref: Metadata}
    PrivilegesByApplication:
      type: object
      description: By application, then by name.
      additionalProperties: {type: object, additionalProperties: {$ref: ApplicationPrivilege}}
    DeletedPrivileges:
      type: object
      description: By application, then by name.
      additionalProperties: {type: object, additionalProperties: {$ref: Found}}
