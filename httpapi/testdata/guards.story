=== a service with the name of an account
PUT /_jeton/service/apps/worker
Content-Type: application/json

{"public":["/healthz"],"allow":{"read":{"accounts":["apps/*"],"methods":["GET"],"paths":["/jobs/*"]}}}
--- 200

{"created":true}

=== a guard opens a session
POST /_jeton/service/apps/worker/_lease
Authorization: Bearer $worker
Content-Type: application/json

{"name":"worker-1","floor":0}
--- 200

{"session":"…","terms":{"public":[["healthz"]],"rules":[{"methods":["GET"],"paths":[["jobs","*"]]}],"grace":2000},"revocation":…}

=== the list of guards, in which every node that responds has the same
GET /_jeton/guards
--- 200

{"complete":false,"missing_nodes":["node3"],"guards":[{"service":"apps/worker","name":"worker-1","node":"node0","address":"127.0.0.1","since":…,"has_lease":false,"cached_credentials":0},{"service":"apps/worker","name":"worker-1","node":"node1","address":"127.0.0.1","since":…,"has_lease":false,"cached_credentials":0},{"service":"apps/worker","name":"worker-1","node":"node2","address":"127.0.0.1","since":…,"has_lease":false,"cached_credentials":0}]}

=== the renewal of a session that this node does not have
POST /_jeton/service/apps/worker/_lease
Authorization: Bearer $worker
Content-Type: application/json

{"session":"unknown","floor":0,"confirmed":2,"released":[7],"uses":[[8,0,120]]}
--- 200

{"ended":true}

=== a guard asks about a public request
GET /_jeton/auth?service=apps/worker
X-Forwarded-Method: GET
X-Forwarded-Uri: /healthz
X-Jeton-Guard: no session
X-Jeton-Guard-Floor: 0
Authorization: none
--- 200
X-Jeton-Yes: {}

=== a guard that states no floor gets no decision
GET /_jeton/auth?service=apps/worker
X-Forwarded-Method: GET
X-Forwarded-Uri: /healthz
X-Jeton-Guard: no session
Authorization: none
--- 503

=== of two open requests without a caller, only the public one may continue
POST /_jeton/service/apps/worker/_recheck
Authorization: Bearer $worker
Content-Type: application/json

{"floor":0,"requests":[{"method":"GET","target":"/healthz"},{"method":"GET","target":"/jobs/7"}]}
--- 200

{"requests":[{},null]}
