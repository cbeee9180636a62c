paths:
  /livez:
    get: &live
      operationId: live
      summary: Check that the process answers
      security: []
      parameters:
        - {name: verbose, in: query, description: Lists each check., schema: {type: boolean}}
      responses:
        "200": {description: It answers., content: &text {text/plain: {schema: {type: string}}}}
    head: {<<: *live, operationId: liveByHead, responses: {"200": {description: It answers.}}}
  /readyz:
    get: &ready
      <<: *live
      operationId: ready
      summary: Check that this node can decide
      responses:
        "200": {description: It is ready., content: *text}
        "503": {description: "It is not ready, and the body says why.", content: *text}
    head: {<<: *ready, operationId: readyByHead, responses: {"200": {description: It is ready.}, "503": {description: It is not ready.}}}
  /metrics:
    get:
      operationId: getMetrics
      summary: Get this node's metrics for Prometheus
      x-privileges: [monitor]
      responses:
        "200": {description: The metrics., content: *text}
  /:
    get: &info
      operationId: getInfo
      summary: Get the names of the node and the cluster
      x-privileges: [monitor]
      responses:
        "200": {description: "The names, and the release of Elasticsearch that Jeton reports.", schema: {$ref: Info}}
    head: {<<: *info, operationId: getInfoByHead, responses: {"200": {description: The node answers.}}}
  /_cluster/health:
    get:
      operationId: getHealth
      summary: Get the cluster's health, or wait for it
      x-privileges: [monitor]
      parameters:
        - {name: wait_for_status, in: query, description: Waits for this status or a better one., schema: {$ref: HealthStatus}}
        - {name: wait_for_nodes, in: query, description: "Waits for a number of nodes, such as `3`, `>=3` or `ge(3)`.", schema: {type: string}}
        - {name: level, in: query, description: "Except with `cluster`, the response has an empty `indices`.", schema: {type: string, enum: [cluster, indices, shards]}}
        - {name: wait_for_events, <<: &ignoredText {in: query, description: Has no effect., schema: {type: string}}}
        - {name: wait_for_active_shards, <<: *ignoredText}
        - {name: expand_wildcards, <<: *ignoredText}
        - {name: wait_for_no_relocating_shards, <<: &ignoredFlag {in: query, description: Has no effect., schema: {type: boolean}}}
        - {name: wait_for_no_initializing_shards, <<: *ignoredFlag}
        - {name: local, <<: *ignoredFlag}
        - $ref: MasterTimeout
      responses:
        "200": {description: The conditions hold., schema: {$ref: Health}}
        "408": {description: They did not hold within `timeout`., schema: {$ref: Health}}
  /_cat/nodes:
    get:
      operationId: catNodes
      summary: List the members as a table
      x-privileges: [monitor]
      parameters:
        - {name: format, in: query, description: "Without it, `Accept` decides.", schema: {type: string, enum: [json, text, txt]}}
        - {name: help, in: query, description: Lists the columns., schema: {type: boolean}}
        - {name: v, in: query, description: Adds a heading., schema: {type: boolean}}
        - {name: h, in: query, description: The columns with commas between them., schema: {type: string}}
        - {name: s, in: query, description: "The columns to sort by, such as `master,name:desc`.", schema: {type: string}}
        - {name: bytes, <<: *ignoredText}
        - {name: time, <<: *ignoredText}
        - {name: expand_wildcards, <<: *ignoredText}
        - {name: full_id, <<: *ignoredFlag}
        - {name: include_unloaded_segments, <<: *ignoredFlag}
        - {name: local, <<: *ignoredFlag}
        - $ref: MasterTimeout
      responses:
        "200":
          description: A row for each member.
          content:
            <<: *text
            application/json: {schema: {type: array, items: {type: object, additionalProperties: {type: [string, "null"]}}}}
  /_nodes:
    get: &nodes
      operationId: listNodes
      summary: List the nodes for Elasticsearch's clients
      x-privileges: [monitor]
      parameters: [{name: flat_settings, <<: *ignoredFlag}]
      responses:
        "200": {description: The nodes that answer., schema: {$ref: NodesInfo}}
  /_nodes/{select}:
    parameters: [$ref: NodeSelector]
    get: {<<: *nodes, operationId: getNodes, summary: List some of them}
  /_nodes/{select}/{metrics}:
    parameters:
      - $ref: NodeSelector
      - {name: metrics, in: path, required: true, description: "`http`, `_all` or `_none`.", schema: {type: string}}
    get: {<<: *nodes, operationId: getNodeSections, summary: List some of them with chosen sections}

components:
  parameters:
    NodeSelector: {name: select, in: path, required: true, description: "Ids, names with `*`, `_all`, `_local` or `_master`, with commas between them.", schema: {type: string}}

  schemas:
    Info:
      type: object
      required: [name, cluster_name, cluster_uuid, version, tagline]
      properties:
        name: {type: string}
        cluster_name: {type: string}
        cluster_uuid: {type: string}
        tagline: {type: string}
        version:
          type: object
          description: Constants for Elasticsearch's clients. `GET /_jeton/nodes` has Jeton's version.
          required: [number]
          properties:
            <<: &build {build_flavor: {type: string}, build_type: {type: string}, build_hash: {type: string}}
            number: {type: string}
            build_date: {type: string}
            build_snapshot: {type: boolean}
            lucene_version: {type: string}
            minimum_wire_compatibility_version: {type: string}
            minimum_index_compatibility_version: {type: string}
    HealthStatus: {type: string, enum: [green, yellow, red]}
    Health:
      type: object
      required: [cluster_name, status, timed_out, number_of_nodes, failure_tolerance]
      properties:
        cluster_name: {type: string}
        status: {$ref: HealthStatus}
        timed_out: {type: boolean}
        number_of_nodes: {type: integer, description: The members that answer.}
        failure_tolerance: {type: integer, description: How many voters may fail.}
        jeton:
          type: object
          properties:
            reason: {type: string, description: Why the status is not green.}
            consistency: {type: string, description: "The setting `auth.consistency`, unless it is `lease`."}
        number_of_data_nodes: {type: integer}
        active_primary_shards: &zero {type: integer, description: Always 0.}
        active_shards: *zero
        relocating_shards: *zero
        initializing_shards: *zero
        unassigned_shards: *zero
        unassigned_primary_shards: *zero
        delayed_unassigned_shards: *zero
        number_of_pending_tasks: *zero
        number_of_in_flight_fetch: *zero
        task_max_waiting_in_queue_millis: *zero
        active_shards_percent_as_number: {type: number, description: Always 100.}
        indices: {$ref: Empty}
    NodesInfo:
      type: object
      required: [_nodes, cluster_name, nodes]
      properties:
        _nodes: {$ref: NodeCounts, x-go-name: NodeCounts}
        cluster_name: {type: string}
        nodes: {type: object, description: By id., additionalProperties: {$ref: NodeInfo}}
    NodeInfo:
      type: object
      required: [name, transport_address, host, ip, version, roles, attributes]
      properties:
        <<: *build
        name: {type: string}
        transport_address: {type: string}
        host: {type: string}
        ip: {type: string}
        version: {type: string, description: The release of Elasticsearch that Jeton reports.}
        component_versions: {$ref: Empty}
        roles: {$ref: Strings, description: A voter has `master`.}
        attributes: {type: object, description: It has `jeton.version`., additionalProperties: {type: string}}
        http:
          type: object
          required: [bound_address, publish_address, max_content_length_in_bytes]
          properties:
            bound_address: {$ref: Strings}
            publish_address: {type: string}
            max_content_length_in_bytes: {type: integer, format: int64}
