=== the OpenAPI document needs no privilege
GET /_jeton/openapi.json?filter_path=openapi,info.title
Authorization: Bearer $worker
--- 200

{"info":{"title":"Jeton"},"openapi":"3.1.0"}

=== confirming the time names the members that have failed
POST /_jeton/time/_confirm?now=2027-06-01T13:00:00Z
--- 200

{"accepted":["node0","node1","node2"],"failed":{"node3":"it did not respond; it ends its hold once it reaches a voter that has accepted"}}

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

{"issuer":"github","claims":{"repository_id":"42","ref":"refs/heads/main","event_name":"*"}}
--- 200

{"created":true,"warnings":["a stranger can start a job of the event [workflow_run]; make sure that the job neither runs their code nor trusts their text"]}

=== the explanation of a JWT with a wrong signature and another branch
POST /_jeton/trust/_explain
Content-Type: application/json

{"jwt":"eyJhbGciOiJFZERTQSIsImtpZCI6ImsxIn0.eyJpc3MiOiJodHRwczovL3Rva2VuLmFjdGlvbnMuZ2l0aHVidXNlcmNvbnRlbnQuY29tIiwiYXVkIjoiaHR0cHM6Ly9qZXRvbi5leGFtcGxlIiwiZXhwIjoxNzY3MjIyMzAwLCJyZXBvc2l0b3J5X2lkIjoiNDIiLCJyZWYiOiJyZWZzL2hlYWRzL2RldiJ9.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"}
--- 200

{"bearer":{"accepted":false,"reason":"…"},"exchange":{"accepted":false,"reason":"…"},"claims":{"/aud":["https://jeton.example"],"/exp":["1767222300"],"/iss":["https://token.actions.githubusercontent.com"],"/ref":["refs/heads/dev"],"/repository_id":["42"]},"issuers":[{"name":"github","problems":["…"]}],"trusts":[{"account":"apps/worker","name":"main","issuer":"github","single_use":false,"matches":false,"claims":[{"name":"event_name","expected":"*","actual":[],"matches":false},{"name":"ref","expected":"refs/heads/main","actual":["refs/heads/dev"],"matches":false},{"name":"repository_id","expected":"42","actual":["42"],"matches":true}]}],"count":1}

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

{"members":{"cluster_name":"jeton","nodes":[{"id":"id0","name":"node0","role":"voter","leader":false,"answers":true,"version":"1.0.0","transport_address":"127.0.0.1:9300","http_address":"127.0.0.1:9200","index":…,"lease_left_in_millis":4567,"level":…,"state":"ok","lag":0,"last_contact_in_millis":120,"certificate_expires":null},{"id":"id1","name":"node1","role":"voter","leader":true,"answers":true,"version":"1.0.0","transport_address":"127.0.0.1:9301","http_address":"127.0.0.1:9201","index":…,"lease_left_in_millis":4567,"level":…,"state":"leader","lag":0,"last_contact_in_millis":0,"certificate_expires":null},{"id":"id2","name":"node2","role":"voter","leader":false,"answers":true,"version":"1.0.0","transport_address":"127.0.0.1:9302","http_address":"127.0.0.1:9202","index":…,"lease_left_in_millis":4567,"level":…,"state":"ok","lag":0,"last_contact_in_millis":0,"certificate_expires":null},{"id":"id3","name":"node3","role":"replica","leader":false,"answers":false,"version":"","transport_address":"127.0.0.1:9303","http_address":"127.0.0.1:9203","index":0,"lease_left_in_millis":0,"level":0,"state":"silent","lag":null,"last_contact_in_millis":null,"certificate_expires":null}],"consistency":"lease","level":…,"warnings":["node3 is unreachable: connections to 127.0.0.1:9303 fail (did not answer in time); check that node3 is the process at that address"]},"facts":{"status":"green","problems":[{"code":"node_unreachable","node":"node3","severity":"critical","title":"node3 is unreachable","cause":"node3 is unreachable: connections to 127.0.0.1:9303 fail (did not answer in time)","remedy":"check that node3 is the process at that address"},{"code":"files_uncompared","node":"node3","severity":"notice","title":"the comparison of the nodes' files is incomplete","cause":"the comparison of the nodes' files is incomplete: node3 failed: did not answer in time"}],"services":[{"name":"shop/invoices"}],"calls":{"since":1767222000000,"complete":false,"missing_nodes":["node3"],"services":[{"service":"shop/invoices","mode":"enforce","allowed":1,"refused":0,"last_seen":1767222000000}],"refusals":[]},"guards":{"complete":false,"missing_nodes":["node3"],"guards":[]},"fleet":{"instances":[],"complete":false,"complete_since":…,"missing_nodes":["node3"],"findings":[]},"tokens":{"total":6,"expiring_soon":0,"unused":0,"imported":0},"issuers":[{"name":"github","preset":"github","url":"https://token.actions.githubusercontent.com","jwks":{"keys":[{"kty":"OKP","kid":"k1","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]},"expected_audience":"https://jeton.example","keys":{"state":"pasted","ids":["k1"],"confirmed":1767222000000},"trusts":1,"creation":1767222000000,"creator":{"principal":"elastic","realm":"reserved"}}]},"files":{"complete":false,"not_compared":["node3"],"differing":0,"partial":0,"entries":[],"warnings":[],"notes":["the comparison of the nodes' files is incomplete: node3 failed: did not answer in time"]}}

=== the tokens that expire soon
GET /_security/service/_credentials?expires_within=30d
--- 200

{"count":1,"credentials":[{"service_account":"apps/worker","name":"ending","creation":1767222000000,"creator":{"principal":"elastic","realm":"reserved"},"expiration":1767225600000,"metadata":{},"given_to":{"principal":"elastic","realm":"reserved"}}]}
