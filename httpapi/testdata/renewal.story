=== a user's password is not renewable
GET /_jeton/renewal
--- 200

{"renewable":false,"reason":"the credential is not a renewable service token: create or rotate one with --renewable","due_in_millis":0}

=== a value in the second half of its life is due
GET /_jeton/renewal
Authorization: Bearer $renewable
--- 200

{"renewable":true,"expiration":1767229200000,"due_in_millis":0}

=== it renews itself
POST /_jeton/renewal
Authorization: Bearer $renewable
Content-Type: application/json

{"hash":"{SSHA256}c2FsdHNhbHQ=zCvsGxJzVJZkncldp/4bPOIEzsqzKGEkWEX9AZrmEds="}
--- 200

{"renewable":true,"expiration":1767231000000,"due_in_millis":1800000}
