paths:
  /_jeton/guards:
    get:
      operationId: getGuards
      parameters:
        - {name: service, in: query, description: "Limits `guards` to those of this service.", schema: {type: string}}
      summary: List the guards at all nodes
      description: A team sees the guards of the services that it manages.
      x-privileges: [read_security]
      responses:
        "200": {description: "The guards, in the order of their services and names.", schema: {$ref: Guards}}
  /_jeton/service/{namespace}/{name}/_lease:
    parameters: &service
      - {name: namespace, in: path, required: true, description: The part of the service's name before the slash., schema: {type: string}}
      - $ref: Name
    post:
      operationId: renewGuardLease
      summary: Open, renew or end a guard's session
      description: >-
        Only the account with the service's name may do this, with a credential that is not bound to a
        service. A request with `end` needs no credential if `X-Jeton-Guard` has a session of this node. It also needs
        none if it is smaller than 16 KiB, and `forget` has a session about which revocations
        still warn. The node keeps a renewal open for up to 500 ms, or until it recalls a loan.
      x-caller: &guard the service's account
      requestBody:
        required: true
        schema:
          type: object
          properties:
            session: {type: string, description: "Without it, the request opens a session."}
            name: {type: string, description: The guard's name in a new session. It is cut after 100 characters.}
            level: {type: integer, description: "In a new session, the newest feature level whose keys of a service the guard obeys. The default is 4. It gets no lease for a service with a later key."}
            no_clock: {type: boolean, description: "The guard has no clock that runs during suspend, so it gets no lease."}
            confirmed: {type: integer, format: int64, description: The `sequence` of the latest response whose recalled loans the guard has dropped.}
            released: {type: [array, "null"], description: Other loans that the guard has dropped., items: {type: integer, format: int64}}
            uses:
              type: [array, "null"]
              description: "Requests that the guard has admitted. Each entry has a loan, the position of a rule in the terms, and a count."
              items: {type: array, minItems: 3, maxItems: 3, items: {type: integer, format: int64}}
            addresses:
              type: array
              description: Where the requests came from. The entries match those of `uses` by position, and the list may end early.
              items:
                type: object
                properties:
                  from: {$ref: Strings, description: Up to four IP addresses. Any other string counts as an unknown address.}
                  overflow: {type: boolean, description: There were further addresses.}
            end: {type: boolean, description: The guard has given up its lease and all of its loans.}
            floor: &floor {type: integer, format: int64, description: "The latest `revocation` that the guard has learned of. Only a request with `end` may lack it."}
            forget: {$ref: Strings, description: Sessions whose callers the guard no longer admits in an outage.}
            tls:
              type: object
              description: Sent by a guard with automatic TLS.
              properties:
                key: {type: string, format: byte, description: "A P-256 public key in PKIX form, if the guard wants a certificate."}
                replaces: {type: boolean, description: The guard's present certificate is still valid.}
            polled: {type: integer, format: int64, description: "The latest `poll`, once all uses are reported."}
            unreported: {type: integer, format: int64, description: Admitted requests that no report may have.}
            unreported_age: {type: integer, format: int64, description: Milliseconds since the first of them.}
            wants_ticket: {type: boolean, description: The guard logs its decisions.}
            instance: {type: string, description: A secret that the guard has chosen for the life of its process.}
            about: {$ref: ProcessDescription, description: "Comes with `name` in a new session, after a change, and at least every two minutes."}
            leaving: {type: boolean, description: "The guard is shutting down, and uses no outage time from now on."}
      responses:
        "200": {description: "A new session, a lease, or the end of the session.", schema: {$ref: GuardLease}}
  /_jeton/service/{namespace}/{name}/_recheck:
    parameters: *service
    post:
      operationId: recheckOpenRequests
      summary: Ask whether a guard's open requests may continue
      description: Only the account with the service's name may do this. Any node responds.
      x-caller: *guard
      requestBody:
        required: true
        schema:
          type: object
          properties:
            session: {type: string, description: "The guard's session, if it has one."}
            floor: *floor
            requests:
              type: array
              items:
                type: object
                properties:
                  basis: {type: string, description: From the request's `X-Jeton-Yes`.}
                  method: {type: string}
                  target: {type: string, description: "The path and query, as the caller sent them."}
                  override: {type: string, description: "The method that the service may run in place of `method`."}
                  preflight: {type: boolean, description: The request is a CORS preflight.}
                  carry: {type: boolean, description: "Asks about the caller alone, to keep it for outages in a new session."}
      responses:
        "200":
          description: A result for each request, in the same order.
          schema:
            type: object
            required: [requests]
            properties:
              requests: {type: array, items: {$ref: GuardYes}}
              undecided: {type: array, description: The positions of the requests about which the node cannot decide., items: {type: integer}}

  /_jeton/service/{namespace}/{name}/_root:
    parameters: *service
    get:
      operationId: getServiceRoot
      summary: Get the root certificate of a service
      description: >-
        It verifies the service's guards that use automatic TLS. The service's team, its own account and the
        accounts that it admits need no privilege.
      x-privileges: [read_security]
      responses:
        "200":
          description: The root.
          schema:
            type: object
            required: [root]
            properties:
              root: {type: string, description: A PEM certificate.}
  /_jeton/service/{namespace}/{name}/_root/_rotate:
    parameters: *service
    post:
      operationId: rotateServiceRoot
      summary: Replace the root certificate of one service
      description: The roots of other services stay the same.
      x-privileges: [manage, manage_security]
      responses:
        "200": {description: Every login now has the new root., schema: {$ref: Acknowledged}}
  /_jeton/service_roots/_rotate:
    post:
      operationId: rotateServiceRoots
      summary: Replace the root certificates of all services
      description: There is no overlap, so a call can fail until its guard and its caller have reached a node.
      x-privileges: [manage, manage_security]
      responses:
        "200": {description: Every login now has the new root., schema: {$ref: Acknowledged}}
components:
  schemas:
    Guards:
      type: object
      required: [complete, guards]
      properties:
        complete: {type: boolean, description: False if the `missing_nodes` did not report their guards.}
        missing_nodes: {$ref: Strings}
        guards: {type: array, items: {$ref: GuardSession}}
        outage_nodes: {$ref: Strings, description: "The other members behind each `node_until`, and `*` for removed nodes."}
        outages:
          type: array
          description: "The services that have chosen an outage time, or may still use an earlier one."
          items:
            type: object
            required: [service, length]
            properties:
              service: {type: string}
              length: {type: integer, format: int64, description: The outage time in milliseconds.}
              node_until: {$ref: UnixMillis, description: Set while a node that is cut off may admit callers by it.}
              guard_until: {$ref: UnixMillis, description: Set while a guard that is cut off may admit callers by it.}
              no_effect: {type: boolean, description: "`auth.consistency` is `quorum`."}
    GuardSession:
      type: object
      description: "A node lists a guard for ten seconds after its last request, unless the guard has ended its session."
      required: [service, name, node, address, since, has_lease, cached_credentials]
      properties:
        service: {type: string}
        name: {type: string, description: As the guard states it.}
        node: {type: string}
        address: {type: string, description: "The guard's IPv4 address, or the /64 network of its IPv6 address."}
        since: {$ref: UnixMillis}
        has_lease: {type: boolean, description: "Without a lease, the guard asks a node about every request."}
        suspended_until: {$ref: UnixMillis, description: Set while the node gives the service no lease because a guard has delayed revocations.}
        cached_credentials: {type: integer}
    GuardLease:
      type: object
      properties:
        session: {type: string, description: The secret id of a new session.}
        terms: {$ref: GuardTerms}
        ended: {type: boolean, description: "The guard must send `end`, and open a new session."}
        recalled: {type: array, description: The loans that the guard must drop before it uses the lease., items: {type: integer, format: int64}}
        sequence: {type: integer, format: int64, description: The number of the latest recall.}
        lease: {type: integer, format: int64, description: Milliseconds from when the guard sent its request.}
        refusal: {type: string, description: Why there is no lease.}
        withdrawn: {type: boolean, description: "With `ended`, the guard must not use the session in an outage."}
        outage: {type: integer, format: int64, description: For how many milliseconds the guard may rely on its loans if no further lease comes.}
        revocation: {type: integer, format: int64, description: An index at or after the last revocation that the response covers.}
        poll: {type: integer, format: int64, description: Asks the guard to report all its uses at once.}
        ticket: {type: string, description: Makes nodes explain their answers to the guard's checks.}
        forgotten: {type: boolean, description: The cluster has forgotten the sessions in `forget`.}
        tls:
          type: object
          description: Responds to the request's `tls`.
          properties:
            profile: {type: string, description: A guard whose certificate has a different profile replaces that certificate.}
            der: {type: string, description: "The certificate for the request's key, in base64."}
            lifetime: {type: integer, format: int64, description: Milliseconds until the certificate expires.}
            refusal: {type: string, description: Why the node issues no certificate.}
    GuardTerms:
      type: object
      description: What a guard knows about its service. The terms hold for a whole session.
      required: [grace]
      properties:
        url: {type: string}
        upstream: {type: string}
        issuer: {type: string}
        forward_keys: {type: boolean}
        token_header: {type: string}
        cors_preflight: {type: boolean}
        observed: {type: boolean}
        public: &paths {type: array, description: Each pattern as its decoded segments., items: {$ref: Strings}}
        rules:
          type: array
          items: {type: object, description: A missing list allows everything., properties: {methods: {$ref: Strings}, paths: *paths}}
        grace: {type: integer, format: int64, description: For how many milliseconds an open request may continue while no node confirms it.}
        outage: {type: integer, format: int64, description: The most outage time that a lease can come with.}
        challenge: {type: string, description: For requests without a credential in an outage.}
    GuardYes:
      type: [object, "null"]
      description: What a guard learns about a request that may pass. With `null`, it must close the request.
      properties:
        loan: {type: integer, format: int64, description: Permits the guard to cache the result. Only the node that has its session gives one.}
        sequence: {type: integer, format: int64, description: The loan is void if the guard has seen a later recall.}
        basis: {type: string, description: "Names what the caller's credential rests on, for `_recheck`."}
        rules: {type: array, description: The positions of the rules that name the caller., items: {type: integer}}
        expires: {type: integer, format: int64, description: Milliseconds until the credential stops admitting new requests.}
        ends: {type: integer, format: int64, description: Milliseconds until its open requests must be checked again.}
        valid: {type: integer, format: int64, description: "Milliseconds until the credential expires, for an outage."}
        extends: {type: boolean, description: An outage that begins before `valid` keeps the credential valid.}
        pinned: {type: boolean, description: The caller cannot be carried to another session.}
