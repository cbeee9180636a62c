=== a service that is observed
PUT /_jeton/service/shop/orders
Content-Type: application/json

{"mode":"observe","public":["/healthz"],"allow":{"read":{"accounts":["apps/*","billing/report"],"methods":["GET"]},"old":{"accounts":["shop/web"]}}}
--- 200

{"created":true,"warnings":["this service is only observed, so it is not protected: every request passes"]}

=== a call that a rule admits
GET /_jeton/auth?service=shop/orders
X-Forwarded-Method: GET
X-Forwarded-Uri: /orders/7
Authorization: Bearer $worker
--- 200

=== a call that no rule admits
GET /_jeton/auth?service=shop/orders
X-Forwarded-Method: DELETE
X-Forwarded-Uri: /orders/7
Authorization: Bearer $worker
--- 200

=== a call without a credential
GET /_jeton/auth?service=shop/orders
X-Forwarded-Method: GET
X-Forwarded-Uri: /export/all?key=1
Authorization: none
X-Forwarded-For: 192.0.2.7
--- 200

=== a call of a public path
GET /_jeton/auth?service=shop/orders
X-Forwarded-Method: GET
X-Forwarded-Uri: /healthz
Authorization: none
--- 200

=== the callers, without those of a node that does not respond
GET /_jeton/service/shop/orders/_callers
--- 200

{"since":1767222000000,"complete":false,"missing_nodes":["node3"],"mode":"observe","callers":[{"account":"apps/worker","rule":"read","outcome":"allowed","count":1,"last_seen":1767222000000,"days":[0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1]},{"address":"192.0.2.7","outcome":"refused","method":"GET","path":"/export","reason":"no_credential","count":1,"last_seen":1767222000000,"days":[0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1]},{"account":"apps/worker","outcome":"refused","method":"DELETE","path":"/orders","reason":"no_rule","token_name":"…","count":1,"last_seen":1767222000000,"days":[0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1]}],"unused_rules":["old"]}

=== the account's view
GET /_jeton/calls/apps/worker
--- 200

{"since":1767222000000,"complete":false,"missing_nodes":["node3"],"may_call":[{"service":"shop/orders","rule":"read","methods":["GET"]}],"calls":[{"service":"shop/orders","account":"apps/worker","rule":"read","outcome":"allowed","count":1,"last_seen":1767222000000,"days":[0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1]},{"service":"shop/orders","account":"apps/worker","outcome":"refused","method":"DELETE","path":"/orders","reason":"no_rule","token_name":"…","count":1,"last_seen":1767222000000,"days":[0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1]}]}

=== the summary
GET /_jeton/calls
--- 200

{"since":1767222000000,"complete":false,"missing_nodes":["node3"],"services":[{"service":"shop/orders","mode":"observe","allowed":1,"refused":2,"last_seen":1767222000000}],"refusals":[]}

=== the plan of deleting the service
POST /_jeton/config/_check
Content-Type: application/json

{"changes":[{"kind":"service","name":"shop/orders"}]}
--- 200

{"changes":[{"warnings":["apps/worker called this less than a minute ago, 2 times this week, and would be refused","an unknown caller at 192.0.2.7 called this less than a minute ago, 1 time this week, and would be refused","the path [/healthz] would no longer be public; calls of public paths are not counted, so it may have callers","the nodes [node3] did not report their latest calls, so this may cut off further callers"],"cuts_off_recent_caller":true}]}

=== the callers of a service that does not exist
GET /_jeton/service/shop/carts/_callers
--- 404

{"error":{"root_cause":[{"type":"resource_not_found_exception","reason":"service [shop/carts] does not exist"}],"type":"resource_not_found_exception","reason":"service [shop/carts] does not exist"},"status":404}

=== the view of an account that does not exist
GET /_jeton/calls/apps/nobody
--- 404

{"error":{"root_cause":[{"type":"resource_not_found_exception","reason":"account [apps/nobody] does not exist"}],"type":"resource_not_found_exception","reason":"account [apps/nobody] does not exist"},"status":404}
