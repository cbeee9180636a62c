=== the OpenAPI document needs no privilege
GET /_jeton/openapi.json?filter_path=openapi,info.title
Authorization: Bearer $worker
--- 200

{"info":{"title":"Jeton"},"openapi":"3.1.0"}

=== metrics
GET /metrics
--- 200
Content-Type: text/plain; charset=UTF-8

=== liveness by HEAD
HEAD /livez
Authorization: none
--- 200

=== a password by PUT
PUT /_security/user/carol/_password
Content-Type: application/json

{"password":"s3krit-password2"}
--- 200

{}

=== the caller's own password by POST
POST /_security/user/_password
Authorization: Basic Y2Fyb2w6czNrcml0LXBhc3N3b3JkMg==
Content-Type: application/json

{"password":"s3krit-password3"}
--- 200

{}

=== the caller's privileges under its name, by POST
POST /_security/user/elastic/_has_privileges
Content-Type: application/json

{"cluster":["monitor"]}
--- 200

{"username":"elastic","has_all_requested":true,"cluster":{"monitor":true},"index":{},"application":{}}

=== a backup
GET /_jeton/backup
--- 200

jeton-backup 1
…

=== a backup with the key of the CA
POST /_jeton/backup
Content-Type: application/json

{"passphrase":"correct horse battery staple"}
--- 200

jeton-backup 1
…

=== a restore
POST /_jeton/backup/_restore?id=r1
Content-Type: application/octet-stream

$backup
--- 200

{"id":"r1","at":"2025-12-31T23:00:00Z","by":"elastic","dry_run":false,"bring_back":false,"foreign":false,"backup":{"cluster_uuid":"Xk2","cluster_name":"jeton","index":…,"made":"2025-12-31T23:00:00Z","version":"1.0.0"},"elastic_password":"kept","ca":"same","counts":{"users":6,"roles":3,"application_privileges":3,"service_accounts":2,"service_tokens":6,"oauth_tokens":2,"successions":0},"records":[{"kind":"user","what":"stays_as_is","total":1,"names":["carol"]}]}

=== the last restore
GET /_jeton/backup/_restore?filter_path=id,by
--- 200

{"id":"r1","by":"elastic"}

=== a restore by its id
GET /_jeton/backup/_restore/r1?filter_path=id,dry_run
--- 200

{"id":"r1","dry_run":false}

=== a name for the cluster
PUT /_cluster/settings?filter_path=acknowledged
Content-Type: application/json

{"persistent":{"oauth.issuer":"https://jeton.example"}}
--- 200

{"acknowledged":true}

=== an issuer
PUT /_jeton/issuer/github
Content-Type: application/json

{"preset":"github","jwks":{"keys":[{"kty":"OKP","crv":"Ed25519","kid":"k1","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}}
--- 200

{"created":true}

=== a trust
PUT /_security/service/apps/worker/credential/trust/main
Content-Type: application/json

{"issuer":"github","claims":{"repository_id":"42","ref":"refs/heads/main"}}
--- 200

{"created":true,"warnings":["jobs of events that strangers can start, such as [workflow_run] and [issue_comment], match this trust; add [event_name], such as push"]}

=== the explanation of a JWT with a wrong signature and another branch
POST /_jeton/trust/_explain
Content-Type: application/json

{"jwt":"eyJhbGciOiJFZERTQSIsImtpZCI6ImsxIn0.eyJpc3MiOiJodHRwczovL3Rva2VuLmFjdGlvbnMuZ2l0aHVidXNlcmNvbnRlbnQuY29tIiwiYXVkIjoiaHR0cHM6Ly9qZXRvbi5leGFtcGxlIiwiZXhwIjoxNzY3MjIyMzAwLCJyZXBvc2l0b3J5X2lkIjoiNDIiLCJyZWYiOiJyZWZzL2hlYWRzL2RldiJ9.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"}
--- 200

{"bearer":{"accepted":false,"reason":"…"},"exchange":{"accepted":false,"reason":"…"},"claims":{"/aud":["https://jeton.example"],"/exp":["1767222300"],"/iss":["https://token.actions.githubusercontent.com"],"/ref":["refs/heads/dev"],"/repository_id":["42"]},"issuers":[{"name":"github","problems":["…"]}],"trusts":[{"account":"apps/worker","name":"main","issuer":"github","single_use":false,"matches":false,"claims":[{"name":"ref","expected":"refs/heads/main","actual":["refs/heads/dev"],"matches":false},{"name":"repository_id","expected":"42","actual":["42"],"matches":true}]}],"count":1}

=== a service whose requests are explained and checked
PUT /_jeton/service/shop/invoices
Content-Type: application/json

{"forward_keys":true,"public":["/healthz"],"allow":{"workers":{"accounts":["apps/*"],"methods":["GET"],"paths":["/orders/*/invoice"]}}}
--- 200

{"created":true}

=== the rule that admits a request
POST /_jeton/service/shop/invoices/_explain
Content-Type: application/json

{"account":"apps/worker","method":"GET","path":"/orders/7/invoice"}
--- 200

{"outcome":"allowed","rule":"workers","observed":false,"reasons":["The rule [workers] admits this request."]}

=== why no rule admits a request
POST /_jeton/service/shop/invoices/_explain
Content-Type: application/json

{"account":"apps/worker","roles":[],"method":"DELETE","path":"/orders/7/invoice"}
--- 200

{"outcome":"refused","observed":false,"reasons":["The rule [workers] admits only the methods [GET]."]}

=== a gateway names the service
GET /_jeton/auth?service=shop/invoices
Authorization: Bearer $worker
X-Forwarded-Method: GET
X-Forwarded-Uri: /orders/7/invoice?format=pdf
--- 200
Remote-User: apps/worker
X-Api-Key: none

=== a gateway states only a path
GET /_jeton/check/shop/invoices/healthz
Authorization: none
X-Api-Key: a-key-of-the-old-system
--- 200
Remote-User: none
X-Api-Key: a-key-of-the-old-system

=== a comparison of files that lacks a node
GET /_jeton/files?account=elastic/fleet-server
--- 200

{"complete":false,"not_compared":["node3"],"differing":0,"partial":0,"entries":[],"warnings":[],"notes":["the comparison of the nodes' files is incomplete: node3 failed: did not answer in time"]}

=== the facts for findings
GET /_jeton/facts
--- 200

{}

=== the tokens that expire soon
GET /_security/service/_credentials?expires_within=30d
--- 200

{}
