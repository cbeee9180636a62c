paths:
  /_jeton/issuer:
    get:
      operationId: listIssuers
      summary: List issuers
      description: A team may do this too.
      x-privileges: [read_security]
      parameters: [$ref: UnusedFor]
      responses:
        "200": {description: The issuers., schema: {$ref: IssuerList}}
  /_jeton/issuer/{name}:
    parameters: [$ref: Name]
    get:
      operationId: getIssuer
      summary: Get an issuer and the state of its keys
      description: A team may do this too.
      x-privileges: [read_security]
      responses:
        "200": {description: The issuer., schema: {$ref: Issuer}}
    delete:
      parameters:
        - {name: force, in: query, description: Also deletes its trusts., schema: {type: boolean}}
        - $ref: IfMatch
        - $ref: IfNoneMatch
        - $ref: Refresh
  /_jeton/issuer/{name}/_refresh:
    parameters: [$ref: Name]
    post:
      operationId: refreshIssuer
      summary: Fetch an issuer's keys now
      description: It waits for the keys, for up to 20 seconds. A withdrawn key is a revocation.
      x-privileges: [manage_security]
      responses:
        "200":
          description: No node accepts a withdrawn key, unless `acknowledged` is false.
          headers: {X-Jeton-Confirmed: {$ref: Confirmed}, X-Jeton-Pending: {$ref: Pending}, X-Jeton-Note: {$ref: Note}}
          schema:
            type: object
            required: [acknowledged]
            properties:
              acknowledged: {type: boolean, description: False if the fetch has failed or has not finished.}
              reason: {type: string, description: Why it is false.}
  /_security/service/_trusts:
    get: &list
      operationId: listAllTrusts
      summary: List the trusts of all accounts
      description: A team sees those of its accounts.
      x-privileges: [read_security]
      parameters:
        - {name: issuer, in: query, description: Lists only the trusts of this issuer., schema: {type: string}}
        - $ref: UnusedFor
      responses:
        "200": {description: The trusts., schema: {$ref: TrustList}}
  /_security/service/{namespace}/{service}/credential/trust:
    parameters: [$ref: Namespace, $ref: Service]
    get: {<<: *list, operationId: listTrusts, summary: List an account's trusts}
  /_security/service/{namespace}/{service}/credential/trust/{name}:
    parameters: [$ref: Namespace, $ref: Service, $ref: Name]
    get:
      operationId: getTrust
      summary: Get a trust
      description: A team may do this for its accounts.
      x-privileges: [read_security]
      responses:
        "200": {description: The trust., schema: {$ref: Trust}}
    put: {description: A team may do this for its accounts. A trust that would admit strangers is refused.}
    delete: {summary: Delete a trust and revoke its access tokens}
  /_jeton/trust/_explain:
    post:
      operationId: explainJWT
      summary: Explain why a JWT is admitted or refused
      description: A team sees the trusts of its accounts.
      x-privileges: [read_security]
      requestBody:
        required: true
        schema:
          type: object
          required: [jwt]
          properties:
            jwt: {type: string}
            account: {type: string, description: Compares it only with the trusts of this account.}
      responses:
        "200": {description: The comparison with issuers and trusts., schema: {$ref: Explanation}}

components:
  responses:
    StoredWithWarnings: {description: The record is stored., schema: {$ref: CreatedWithWarnings}}

  schemas:
    CreatedWithWarnings:
      type: object
      required: [created]
      properties:
        created: {type: boolean, description: False if a record of this name existed before.}
        warnings: {$ref: Strings}
    Preset: {type: string} # the row has its values
    Issuer:
      type: object
      required: [name, url, keys, trusts, creation, creator]
      x-fields: issuer
      properties:
        name: {type: string}
        expected_audience: {type: string, description: "`audience`, or its default."}
        keys: {$ref: IssuerKeys}
        trusts: {type: integer, description: How many trusts name it.}
        creation: {$ref: UnixMillis}
        creator: {$ref: Creator}
        last_used: {$ref: UnixMillis, description: The latest use of one of its trusts.}
    IssuerKeys:
      type: object
      required: [state, ids]
      properties:
        state:
          type: string
          enum: [pasted, pending, fresh, failing, stale, missing]
          description: While `failing`, the previous keys are in use. While `stale` or `missing`, JWTs are refused.
        ids: {$ref: Strings, description: "Each key's `kid`, or else its thumbprint."}
        confirmed: {$ref: UnixMillis, description: When they were last fetched or pasted.}
        expiration: {$ref: UnixMillis, description: When they become stale unless a fetch succeeds.}
        error: {type: string, description: Why the last fetch failed.}
        failed: {$ref: UnixMillis}
    IssuerList:
      type: object
      required: [count, issuers]
      properties: {count: {type: integer}, issuers: {type: array, items: {$ref: Issuer}}}
    Trust:
      type: object
      required: [service_account, name, issuer, claims, single_use, creation, creator]
      x-fields: trust
      properties:
        service_account: {type: string}
        name: {type: string}
        creation: {$ref: UnixMillis, description: When it got its present conditions.}
        creator: {$ref: Creator}
        last_used: {$ref: UnixMillis, description: The hour of its last use. Absent if there was none.}
        warnings: {$ref: Strings}
    TrustList:
      type: object
      required: [count, trusts]
      properties: {count: {type: integer}, trusts: {type: array, items: {$ref: Trust}}}
    Explanation:
      type: object
      required: [bearer, exchange, claims, issuers, trusts, count]
      properties:
        bearer: {$ref: Verdict, description: For its direct use.}
        exchange: {$ref: Verdict, description: For an exchange at `/oauth2/token`.}
        claims: {type: object, description: The JWT's values by their JSON pointers., additionalProperties: {$ref: Strings}}
        issuers:
          type: array
          items: {type: object, required: [name, problems], properties: {name: {type: string}, problems: {$ref: Strings}}}
        trusts: {type: array, description: The closest come first., items: {$ref: TrustComparison}}
        count: {type: integer, description: "How many trusts were compared, which may be more than are listed."}
    Verdict:
      type: object
      required: [accepted]
      properties:
        accepted: {type: boolean}
        account: {type: string}
        trust: {type: string}
        reason: {type: string, description: Why it is refused.}
    TrustComparison:
      type: object
      required: [account, name, issuer, single_use, matches, claims]
      properties:
        account: {type: string}
        name: {type: string}
        issuer: {type: string}
        single_use: {type: boolean}
        matches: {type: boolean}
        claims: {type: array, items: {$ref: ClaimComparison}}
    ClaimComparison:
      type: object
      required: [name, expected, actual, matches]
      properties:
        name: {type: string}
        expected: {type: string}
        actual: {$ref: Strings, description: Empty if the JWT lacks the claim.}
        matches: {type: boolean}
