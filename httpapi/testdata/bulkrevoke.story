=== a token that does not exist is not found
POST /_jeton/token/_bulk_revoke
Content-Type: application/json

{"names":["apps/worker/absent"]}
--- 200

{"found":[false]}
