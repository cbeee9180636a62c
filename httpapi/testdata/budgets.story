=== a small budget
PUT /_cluster/settings
Content-Type: application/json

{"persistent":{"namespace.budget":"1KB"}}
--- 200

{"acknowledged":true,"persistent":{"namespace":{"budget":"1kb"}},"transient":{}}

=== an administrator's change counts, but is not refused
PUT /_jeton/service/shop/orders
Content-Type: application/json

{}
--- 200

{"created":true}

=== the usage of all namespaces
GET /_jeton/budget
--- 200

{"budget_in_bytes":1024,"login_limit_in_bytes":1048576,"enforced":true,"namespaces":[{"name":"shop","stored_in_bytes":…,"kinds_in_bytes":{"services":…},"largest_kind":"services","logins_in_bytes":0,"warnings":["the namespace [shop] uses … of its budget of 1kb, most of it for services; …"]},{"name":"apps","stored_in_bytes":…,"kinds_in_bytes":{"accounts":…,"tokens":…},"largest_kind":"accounts","logins_in_bytes":0,"warnings":["…"]}]}
