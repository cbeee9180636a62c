=== a proxy reports
POST /_jeton/fleet/proxy/apps/worker
Authorization: Bearer $worker
Content-Type: application/json

{"instance":"its-secret","name":"worker-1:8001","about":{"version":"1.0.0"},"services":{"apps/api":""}}
--- 200

{"acknowledged":true}

=== a report names only services
POST /_jeton/fleet/proxy/apps/worker
Authorization: Bearer $worker
Content-Type: application/json

{"instance":"its-secret","services":{"run this":""}}
--- 400

{"error":{"root_cause":[{"type":"illegal_argument_exception","reason":"each key of [services] must be the name of a service, such as shop/orders"}],"type":"illegal_argument_exception","reason":"each key of [services] must be the name of a service, such as shop/orders"},"status":400}

=== the list has the proxy and a lost guard
GET /_jeton/fleet
--- 200

{"instances":[{"id":"k3v7q2m5xw4a","kind":"guard","state":"lost","account":"apps/api","service":"apps/api","host":"api1:8000","last_contact":1767222000000,"outage_until":1767225600000},{"id":"idvblz7nnace","kind":"proxy","state":"connected","account":"apps/worker","service":"apps/api","host":"worker-1:8001","address":"127.0.0.1","version":"1.0.0","last_contact":…,"trusts":"other"}],"complete":false,"complete_since":…,"findings":[{"text":"revocations warn for another 1h0m0s about the guard of apps/api on api1:8000 (last contact 0s ago); reconnect it if it is partitioned; if that process is dead, even if you have started a new one, declare that with","remedy":{"command":"jeton fleet forget","operands":["k3v7q2m5xw4a"]},"code":"outage_at_guard","title":"a lost guard may admit revoked callers","service":"apps/api","cause":"revocations warn for another 1h0m0s about the guard of apps/api on api1:8000 (last contact 0s ago)","advice":"reconnect it if it is partitioned","dismissal":"if that process is dead, even if you have started a new one, declare that with","dismisses":true}],"warned_services":["apps/api"]}

=== the guard is declared dead
POST /_jeton/fleet/k3v7q2m5xw4a/_forget
--- 200

{"instance":{"id":"k3v7q2m5xw4a","kind":"guard","state":"forgotten","account":"apps/api","service":"apps/api","host":"api1:8000","last_contact":1767222000000,"outage_until":1767225600000,"forgotten_by":"elastic","forgotten_at":1767222000000},"warning":"revocations no longer warn about the guard of apps/api on api1:8000, so the guarantee now rests on this statement: if it still runs, it may admit revoked callers for another 1h0m0s"}

=== an unknown instance
POST /_jeton/fleet/unknown/_forget
--- 404

{"error":{"root_cause":[{"type":"resource_not_found_exception","reason":"instance [unknown] does not exist"}],"type":"resource_not_found_exception","reason":"instance [unknown] does not exist"},"status":404}
