=== a token for an enrollment has a string in place of its value
POST /_security/service/elastic/fleet-server/credential/token/other
Content-Type: application/json

{"enroll_within":"1h"}
--- 200

{"created":true,"token":{"name":"other","value":"…","expiration":1769817600000,"renewable":true,"enroll_by":1767229200000}}

=== a string is valid for at most a week
POST /_security/service/elastic/fleet-server/credential/token/other/_rotate
Content-Type: application/json

{"enroll_within":"8d"}
--- 400

{"error":{"root_cause":[{"type":"action_request_validation_exception","reason":"Validation Failed: 1: an enrollment string can be valid for 1s to 7d;"}],"type":"action_request_validation_exception","reason":"Validation Failed: 1: an enrollment string can be valid for 1s to 7d;"},"status":400}

=== a machine enrolls
POST /_jeton/enrollment
Content-Type: application/json

{"enrollment_string":"$string","hash":"{SSHA256}c2FsdHNhbHQ=zCvsGxJzVJZkncldp/4bPOIEzsqzKGEkWEX9AZrmEds="}
--- 200

{"renewable":true,"expiration":1769817600000,"due_in_millis":1296000000}

=== it repeats the request
POST /_jeton/enrollment
Content-Type: application/json

{"enrollment_string":"$string","hash":"{SSHA256}c2FsdHNhbHQ=zCvsGxJzVJZkncldp/4bPOIEzsqzKGEkWEX9AZrmEds="}
--- 200

{"renewable":true,"expiration":1769817600000,"due_in_millis":1296000000}

=== a second machine is refused
POST /_jeton/enrollment
Content-Type: application/json

{"enrollment_string":"$string","hash":"{SSHA256}b3RoZXJzYWw=zCvsGxJzVJZkncldp/4bPOIEzsqzKGEkWEX9AZrmEds="}
--- 400

{"error":"invalid_grant","error_description":"…"}
