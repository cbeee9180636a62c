paths:
  /_jeton/fleet:
    get:
      operationId: getFleet
      parameters:
        - {name: service, in: query, description: "Limits `instances` to the guards and proxy ports of this service.", schema: {type: string}}
      summary: List the guards and proxies
      description: A team sees those of the accounts that it manages. Only a cluster privilege shows removed nodes and a previous cluster.
      x-privileges: [read_security]
      responses:
        "200": {description: "The instances, and what to do about them.", schema: {$ref: Fleet}}
  /_jeton/fleet/{id}/_forget:
    parameters:
      - {name: id, in: path, required: true, description: The instance's `id`., schema: {type: string}}
    post:
      operationId: forgetInstance
      summary: Declare a lost instance dead
      description: >-
        Revocations then no longer warn about it, so the guarantee rests on this statement. A team may do this for the
        services that it manages. The status is 409 for a proxy, for a guard that is in contact, and for any guard while a node
        does not respond.
      x-privileges: [manage_security]
      responses:
        "200":
          description: The instance is forgotten.
          schema:
            type: object
            required: [instance]
            properties:
              instance: {$ref: FleetInstance}
              warning: {type: string, description: "Set if the instance could still admit revoked callers, or was the last guard of its service."}
  /_jeton/fleet/proxy/{namespace}/{name}:
    parameters:
      - {name: namespace, in: path, required: true, description: The part of the account's name before the slash., schema: {type: string}}
      - $ref: Name
    post:
      operationId: reportProxy
      summary: Report a running proxy
      description: >-
        A proxy sends this to any node, after each change and at least every two minutes. Its credential must not be
        confined or bound to a service.
      x-caller: the account in the path
      requestBody:
        required: true
        schema:
          type: object
          required: [instance, services]
          properties:
            instance: {type: string, description: A secret that the process has chosen for its whole life.}
            name: {type: string, description: Its host. It is cut after 100 characters.}
            about: {$ref: ProcessDescription}
            leaving: {type: boolean, description: The process is shutting down.}
            services: {type: object, description: "A problem or an empty string for each of up to 1,000 services.", additionalProperties: {type: string}}
      responses:
        "200": {description: The node has the report., schema: {$ref: Acknowledged}}
components:
  schemas:
    ProcessDescription:
      type: object
      description: What a guard or a proxy says about itself.
      properties:
        version: {type: string}
        cas: {$ref: Strings, description: The SHA-256 fingerprints of the certificates in its CA file.}
        nodes: {$ref: Strings, description: "Its addresses for the cluster, as `HOST:PORT`."}
        no_ca_file: {type: boolean, description: "It follows no CA file, and `cas` has only the CA that last verified a node."}
        problem: {type: string}
        listen: {type: string, description: "Where a guard listens, as `HOST:PORT`."}
        failures:
          type: object
          description: The services that it cannot reach. A guard lists its own service if the upstream fails.
          additionalProperties:
            type: object
            properties:
              cause: {type: string, description: "`refused`, `dns`, `no_connection` or `tls`. Any other cause counts as `no_response`."}
              url: {type: string, description: "The service's `url`, if the requests were sent there."}
    Fleet:
      type: object
      required: [instances, complete, complete_since, findings]
      properties:
        instances: {type: array, items: {$ref: FleetInstance}}
        complete: {type: boolean, description: "False before `complete_since`, and if there are `missing_nodes` or `truncated` namespaces."}
        complete_since: {$ref: UnixMillis, description: "When every proxy has had time to report. It is in the future after a node has started, left or been unavailable."}
        missing_nodes: {$ref: Strings}
        truncated: {$ref: Strings, description: The namespaces that have more instances than a node lists.}
        next_ca: {type: string, description: The fingerprint of the CA that the cluster is about to switch to.}
        findings:
          type: array
          items:
            type: object
            required: [text]
            properties:
              code: {type: string}
              title: {type: string}
              service: {type: string, description: The service whose guards the finding is about.}
              text: {type: string, description: "The cause, the advice and the dismissal as one sentence."}
              cause: {type: string}
              advice: {type: string}
              dismissal: {type: string, description: How to end the finding without a repair.}
              remedy: {$ref: CommandLine, description: The command that completes the text.}
              dismisses: {type: boolean, description: The command completes the dismissal.}
              note: {type: boolean, description: It needs no attention.}
        unreached:
          type: array
          description: The services that proxies claim they cannot reach. A team sees the claims of its proxies, and those about its services.
          items:
            type: object
            required: [service, accounts, causes]
            properties:
              service: {type: string}
              url: {type: string, description: Missing if the proxies have their own address for the service.}
              accounts: {$ref: Strings, description: Up to ten accounts of those proxies.}
              causes: {$ref: Strings, description: As an instance's `cause`.}
              managed: {type: boolean, description: "There is a `url`, and the caller may see the service."}
              loopback: {type: boolean, description: "All guards listen on loopback, but `url` has a different host."}
              guard_port: {type: integer, description: "A guard's port. It is set with `loopback`, or if no guard listens on the port of `url`."}
        own_only: {type: boolean, description: The caller sees only the accounts that it manages.}
        warned_services: {$ref: Strings, description: "The services about which revocations warn because of a lost guard in this list, and `*` for a removed node or a previous cluster."}
    FleetInstance:
      type: object
      description: "A guard, a proxy's port for one service, a removed node or a previous cluster. `host`, `version`, `trusts` and `problem` are what the process claims."
      required: [id, kind, state]
      properties:
        id: {type: string, description: The same for all ports of a proxy.}
        kind: {type: string, enum: [guard, proxy, node, cluster]}
        state: {type: string, enum: [connected, lost, forgotten]}
        account: {type: string}
        service: {type: string}
        host: {type: string}
        address: {type: string, description: "Its IPv4 address, or the /64 network of its IPv6 address."}
        version: {type: string}
        last_contact: {$ref: UnixMillis, description: Missing if no node remembers it.}
        trusts: {type: string, enum: [previous, current, next, other, unknown], description: "The newest of the cluster's CAs that it trusts, or `other` if it needs none."}
        problem: {type: string, enum: [not_admitted, not_renewing, no_certificate, no_auto_tls, cannot_reach_service, failing]}
        cause: {type: string, enum: [refused, dns, no_connection, tls, no_response], description: Why it cannot reach its service.}
        node_addresses: {type: string, description: "The members' published addresses that it knows, separated by commas."}
        last_guard: {type: boolean, description: The guard's service has no other.}
        earlier_session: {type: boolean, description: "This is a session that a guard has replaced but not released. The guard has a different `id`."}
        outage_until: {$ref: UnixMillis, description: "How long it may admit revoked callers. Revocations warn until then, unless it is forgotten."}
        forgotten_by: {type: string}
        forgotten_at: {$ref: UnixMillis}
