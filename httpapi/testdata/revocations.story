=== earlier revocations hold everywhere
POST /_jeton/revocations/_confirm
Content-Type: application/json

{"accounts":["apps/worker","shop/*"],"services":["shop/orders"],"all":false}
--- 200

{"acknowledged":true}
