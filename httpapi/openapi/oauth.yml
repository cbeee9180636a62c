paths:
  /oauth2/token:
    post:
      operationId: createAccessToken
      summary: Exchange a service token, a JWT or a person's session for an access token
      description: RFC 6749, 7523, 8693 and 8707. The credential is in `Authorization` or in the form. A session must be the bearer token, and needs `service`.
      security: &orInTheForm [basic: [], bearer: [], {}]
      requestBody: {required: true, content: {application/x-www-form-urlencoded: {schema: {$ref: AccessTokenForm}}}}
      responses:
        "200": {description: The access token., schema: {$ref: AccessToken}}
        default: {$ref: OAuthFailure}
  /oauth2/introspect:
    post:
      operationId: introspectToken
      summary: Check a service token, an access token or a JWT
      description: RFC 7662. A service must check `aud` itself.
      security: *orInTheForm
      requestBody: &tokenForm {required: true, content: {application/x-www-form-urlencoded: {schema: {$ref: TokenForm}}}}
      responses:
        "200": {description: An invalid token has only `active`., schema: {$ref: Introspection}}
        default: {$ref: OAuthFailure}
  /oauth2/revoke:
    post:
      operationId: revokeAccessToken
      summary: Revoke an access token or a refresh token
      description: RFC 7009. Revoking somebody else's token needs `manage_token`.
      security: *orInTheForm
      requestBody: *tokenForm
      responses:
        "200": {description: No node accepts the token. The body is empty., headers: {X-Jeton-Confirmed: {$ref: Confirmed}, X-Jeton-Pending: {$ref: Pending}, X-Jeton-Note: {$ref: Note}}}
        default: {$ref: OAuthFailure}
  /.well-known/oauth-authorization-server:
    get:
      operationId: getOAuthMetadata
      summary: Discover the endpoints of OAuth 2.0
      description: If `oauth.issuer` has a path, that path may follow this one.
      security: []
      responses:
        "200": {description: The metadata of RFC 8414., schema: {$ref: OAuthMetadata}}
  /_jeton/login/info:
    get:
      operationId: getLoginInfo
      summary: Ask whether people can sign in, and at which cluster
      description: A command asks this before it sends a stored session, so that no other cluster gets it.
      security: []
      responses:
        "200": {description: The cluster., schema: {$ref: LoginInfo}}
  /_jeton/login/token:
    post:
      operationId: redeemLoginCode
      summary: Exchange the one-time code of a sign-in for a session
      description: >-
        Open `/_jeton/login?challenge=CHALLENGE` in a browser, with a PKCE challenge of the method S256. After the
        sign-in, the page shows the code. With `&port=PORT&state=STATE`, the browser takes the code and the state to
        `http://127.0.0.1:PORT/` instead. A code works once, within five minutes.
      security: []
      requestBody: {required: true, schema: {$ref: LoginCode}}
      responses:
        "200": {description: The session., schema: {$ref: Session}}
        default: {$ref: GrantFailure}
  /_jeton/logout:
    post:
      operationId: logout
      summary: Revoke the session or access token of this request
      responses:
        "200": {description: No node accepts it., schema: {type: object}}
  /_security/oauth2/token:
    post: &grant
      operationId: grantTokens
      summary: Get tokens by Elasticsearch's grants
      x-privileges: [manage_token]
      requestBody: {required: true, schema: {$ref: Grant}}
      responses:
        "200": {description: The tokens., schema: {$ref: GrantedTokens}}
        default: {$ref: GrantFailure}
    delete: &invalidate
      operationId: invalidateTokens
      summary: Invalidate tokens by value, user or realm
      x-privileges: [manage_token]
      requestBody: {required: true, schema: {$ref: Invalidation}}
      responses:
        "200": {description: No node accepts the tokens., headers: {X-Jeton-Confirmed: {$ref: Confirmed}, X-Jeton-Pending: {$ref: Pending}, X-Jeton-Note: {$ref: Note}}, schema: {$ref: InvalidatedTokens}}
        "404": {description: The token is unknown., schema: {oneOf: [$ref: InvalidatedTokens, $ref: Error]}}
  /_xpack/security/oauth2/token:
    post:
      <<: *grant
      operationId: grantTokensAtOldPath
      description: This path ignores the value of `scope`. The token has all roles of the credential in the grant.
      deprecated: true
    delete: {<<: *invalidate, operationId: invalidateTokensAtOldPath, deprecated: true}

components:
  responses:
    OAuthFailure:
      description: An error of RFC 6749. After `temporarily_unavailable`, nothing has changed, so try again.
      headers: {WWW-Authenticate: {$ref: Challenge}, Retry-After: {$ref: RetryAfter}, X-Jeton-Error: {$ref: ErrorCode}}
      schema: {$ref: OAuthError}
    GrantFailure:
      description: A refused grant has the form of RFC 6749, and any other error has the usual one.
      schema: {anyOf: [$ref: OAuthError, $ref: Error]}

  schemas:
    LoginInfo:
      type: object
      required: [cluster_uuid, available]
      properties:
        cluster_uuid: {type: string}
        former_cluster_uuids: {type: array, items: {type: string}, description: The clusters from which this cluster was recovered or restored.}
        available: {type: boolean, description: It is false until all nodes run a release that has sign-ins.}
    LoginCode:
      type: object
      required: [code, code_verifier]
      properties: {code: {type: string}, code_verifier: {type: string}}
    Session:
      type: object
      required: [access_token, username, expires_in]
      properties:
        access_token: {type: string}
        username: {type: string}
        expires_in: {type: integer, format: int64, description: The session's lifetime in seconds.}
    OAuthError:
      type: object
      required: [error, error_description]
      properties:
        error: {type: string, examples: [invalid_client]}
        error_description: {type: string}
    TokenForm:
      type: object
      required: [token]
      properties:
        <<: &client
          client_id: {type: string, description: The account as NAMESPACE/SERVICE.}
          client_secret: {type: string, description: A service token or a JWT.}
          client_assertion: {type: string, description: A JWT in place of `client_secret`.}
          client_assertion_type: {type: string, examples: ["urn:ietf:params:oauth:client-assertion-type:jwt-bearer"]}
        token: {type: string}
        token_type_hint: {type: string, description: Has no effect.}
    AccessTokenForm:
      type: object
      required: [grant_type]
      properties:
        <<: *client
        grant_type:
          type: string
          enum: [client_credentials, "urn:ietf:params:oauth:grant-type:jwt-bearer", "urn:ietf:params:oauth:grant-type:token-exchange"]
          x-enum-varnames: [ClientCredentials, JWTBearer, TokenExchange]
        scope: {type: string, description: "Narrows the token to these roles, with spaces between them."}
        # As a list, oapi-codegen would send resource[0], which binds nothing.
        resource: {type: string, description: Binds the token to a service's `url` or an entry of `oauth.audiences`. It may be repeated.}
        audience: {type: string, description: The same as `resource`.}
        service: {type: string, description: "Confines the token to this service, such as `shop/orders`."}
        outlast: {type: boolean, description: "With `service`, asks for a token that lives for twice that service's `outage`."}
        assertion: {type: string, description: The JWT of the grant `jwt-bearer`.}
        subject_token: {type: string, description: The JWT of the grant `token-exchange`.}
        subject_token_type: {type: string, examples: ["urn:ietf:params:oauth:token-type:jwt"]}
        requested_token_type: {type: string, examples: ["urn:ietf:params:oauth:token-type:access_token"]}
    AccessToken:
      type: object
      required: [access_token, token_type, expires_in]
      properties:
        access_token: {type: string}
        token_type: {type: string, examples: [Bearer]}
        expires_in: {type: integer, description: In seconds.}
        scope: {type: string, description: The token's roles.}
        aud: {type: array, items: {type: string}, description: The services to which the token is bound.}
        service: {type: string, description: "The service to which the token is confined. If it is absent, the token is not."}
        service_url: {type: string, description: "That service's `url`, if it admits the account."}
        service_root: {type: string, description: "With `service_url`, if the service has `tls: auto`. Trust only this PEM certificate there."}
        token_header: {type: string, description: "That service's `token_header`, if it admits the account."}
        issued_token_type: {type: string, description: Only for a token exchange.}
    Introspection:
      type: object
      required: [active]
      properties:
        active: {type: boolean}
        sub: {type: string, description: The account or the user.}
        username: {type: string}
        client_id: {type: string, description: Only for an account.}
        scope: {type: string, description: The token's roles with spaces between them.}
        token_type: {type: string}
        token_name: {type: string, description: "The service token, or the one that obtained the access token."}
        iss: {type: string}
        iat: {type: integer, format: int64, description: In seconds since 1970.}
        exp: {type: integer, format: int64, description: In seconds since 1970. Absent if the token never expires.}
        aud: {$ref: Strings, description: The services to which the token is bound.}
        service: {type: string, description: The service to which the token is confined.}
        trust: {type: string, description: The trust that admitted the JWT.}
        workload_subject: {type: string, description: The JWT's `sub`.}
    OAuthMetadata:
      type: object
      required: [issuer, token_endpoint, revocation_endpoint, introspection_endpoint, grant_types_supported, response_types_supported]
      properties:
        issuer: {type: string, description: "The setting `oauth.issuer`, or else this node's URL."}
        authorization_endpoint: {type: string, description: MCP clients require it. It refuses every request.}
        token_endpoint: {type: string}
        token_endpoint_auth_methods_supported: {$ref: Strings}
        token_endpoint_auth_signing_alg_values_supported: {$ref: Strings}
        grant_types_supported: {$ref: Strings}
        response_types_supported: {$ref: Strings}
        code_challenge_methods_supported: {$ref: Strings, description: MCP clients require it. There is no authorization code flow.}
        revocation_endpoint: {type: string}
        revocation_endpoint_auth_methods_supported: {$ref: Strings}
        introspection_endpoint: {type: string}
        introspection_endpoint_auth_methods_supported: {$ref: Strings}
    Grant:
      type: object
      required: [grant_type]
      properties:
        grant_type: {type: string, enum: [password, refresh_token, client_credentials, _user_managed_service_account]}
        username: {type: string, description: For the grant `password`.}
        password: {type: string, format: password}
        refresh_token: {type: string}
        service_account_token: {type: string, description: For the grant `_user_managed_service_account`.}
        scope: {type: string, description: "Names of roles narrow the token, except below `/_xpack`. Any other text is ignored."}
    GrantedTokens:
      type: object
      required: [access_token, type, expires_in]
      properties:
        access_token: {type: string}
        type: {type: string, examples: [Bearer]}
        expires_in: {type: integer, description: In seconds.}
        refresh_token: {type: string, description: For the grants `password` and `refresh_token`.}
        scope: {type: string}
        authentication: {$ref: Authentication}
    Invalidation:
      type: object
      description: Either one token, or `username`, `realm_name` or both.
      properties: {token: {type: string}, refresh_token: {type: string}, username: {type: string}, realm_name: {type: string}}
    InvalidatedTokens:
      type: object
      description: Access tokens and refresh tokens count separately.
      required: [invalidated_tokens, previously_invalidated_tokens, error_count]
      properties: {invalidated_tokens: {type: integer}, previously_invalidated_tokens: {type: integer}, error_count: {type: integer}}
