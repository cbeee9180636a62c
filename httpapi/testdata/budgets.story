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

{}
