=== a command asks which cluster this is
GET /_jeton/login/info
Authorization: none
--- 200

{"cluster_uuid":"…","available":true}

=== it redeems a code
POST /_jeton/login/token
Authorization: none
Content-Type: application/json

{"code":"$code","code_verifier":"dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"}
--- 200
Cache-Control: no-store

{"access_token":"…","username":"elastic","expires_in":28800}

=== the code works once
POST /_jeton/login/token
Authorization: none
Content-Type: application/json

{"code":"$code","code_verifier":"dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"}
--- 400

{"error":"invalid_grant","error_description":"the login code is wrong, has expired, was used, or is for a different run of the command: run `jeton login` again"}

=== a session ends itself
POST /_jeton/logout
Authorization: Bearer $session
--- 200

{}
