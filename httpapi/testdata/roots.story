=== a service with automatic TLS
PUT /_jeton/service/apps/worker
Content-Type: application/json

{"url":"https://worker.example:8443","tls":"auto"}
--- 200

{"created":true}

=== its guard gets a certificate with the session
POST /_jeton/service/apps/worker/_lease
Authorization: Bearer $worker
Content-Type: application/json

{"name":"worker-1","floor":0,"tls":{"key":"MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEmN7uq2kAKrHB6sLknds2K9cuyyijU2TmMu6pOUDvEjlsQQum8s7NwUtUXLlF2aqNk3ETDUkApux1N6LHFgMVIA=="}}
--- 200

{"session":"…","terms":{"url":"https://worker.example:8443","grace":2000},"revocation":…,"tls":{"profile":"…","der":"…","lifetime":3600000}}

=== a wrong key does not cost the guard its session
POST /_jeton/service/apps/worker/_lease
Authorization: Bearer $worker
Content-Type: application/json

{"name":"worker-2","floor":0,"tls":{"key":"AAAA"}}
--- 200

{"session":"…","terms":{"url":"https://worker.example:8443","grace":2000},"revocation":…,"tls":{"refusal":"the key must be a P-256 public key in PKIX form"}}

=== the root
GET /_jeton/service/apps/worker/_root
--- 200

{"root":"-----BEGIN CERTIFICATE-----…"}

=== replacing one root
POST /_jeton/service/apps/worker/_root/_rotate
--- 200

{"acknowledged":true}

=== replacing all roots
POST /_jeton/service_roots/_rotate
--- 200

{"acknowledged":true}
