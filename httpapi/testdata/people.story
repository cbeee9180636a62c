=== a person asks who she is
GET /_jeton/whoami
Authorization: Bearer $ann
--- 200

{"username":"oidc:Ann%20Lee%2Fops#0b830f8ba633802fa747","type":"person","roles":["gone","viewer"],"missing_roles":["gone"],"expiration":1767254400000,"person":{"username":"oidc:Ann%20Lee%2Fops#0b830f8ba633802fa747","name":"Ann Lee/ops","issuer":"https://id.example","subject":"1","groups":["staff"],"roles":["gone","viewer"],"mappings":{"gone":["staff"],"viewer":["staff"]},"last_sign_in":1767225600000,"enabled":true}}

=== a user asks
GET /_jeton/whoami
--- 200

{"username":"elastic","type":"user","roles":["superuser"]}

=== the list
GET /_jeton/person
--- 200

{"people":[{"username":"oidc:Ann%20Lee%2Fops#0b830f8ba633802fa747","name":"Ann Lee/ops","issuer":"https://id.example","subject":"1","groups":["staff"],"roles":["gone","viewer"],"mappings":{"gone":["staff"],"viewer":["staff"]},"last_sign_in":1767225600000,"enabled":true}]}

=== Elasticsearch's route has no people
GET /_security/user/oidc:Ann%2520Lee%252Fops%230b830f8ba633802fa747
--- 404

{}

=== a name does not select whom to disable
PUT /_jeton/person/ann/_disable
--- 400

{"error":{"root_cause":[{"type":"illegal_argument_exception","reason":"name the person in the form oidc:NAME#ID, as `jeton user list` shows it"}],"type":"illegal_argument_exception","reason":"…"},"status":400}

=== she is disabled
PUT /_jeton/person/oidc:Ann%2520Lee%252Fops%230b830f8ba633802fa747/_disable
--- 200

{"found":true}

=== she is enabled
PUT /_jeton/person/oidc:Ann%2520Lee%252Fops%230b830f8ba633802fa747/_enable
--- 200

{"found":true}

=== and disabled again
POST /_jeton/person/oidc:Ann%2520Lee%252Fops%230b830f8ba633802fa747/_disable
--- 200

{"found":true}

=== a name in any case finds her
GET /_jeton/person?name=ann+lee%2Fops
--- 200

{"people":[{"username":"oidc:Ann%20Lee%2Fops#0b830f8ba633802fa747","name":"Ann Lee/ops","issuer":"https://id.example","subject":"1","groups":["staff"],"roles":["gone","viewer"],"mappings":{"gone":["staff"],"viewer":["staff"]},"last_sign_in":1767225600000,"enabled":false}]}

=== she is deleted
DELETE /_jeton/person/oidc:Ann%2520Lee%252Fops%230b830f8ba633802fa747
--- 200

{"found":true}

=== and deleted again
DELETE /_jeton/person/oidc:Ann%2520Lee%252Fops%230b830f8ba633802fa747
--- 404

{"found":false}

=== the list omits her
GET /_jeton/person
--- 200

{"people":[]}

=== but she stays disabled
GET /_jeton/person?name=Ann+Lee%2Fops
--- 200

{"people":[{"username":"oidc:Ann%20Lee%2Fops#0b830f8ba633802fa747","name":"Ann Lee/ops","issuer":"https://id.example","subject":"1","roles":[],"mappings":{},"last_sign_in":1767225600000,"enabled":false,"deleted":true}]}

=== the provider has not changed since
GET /_jeton/person?earlier_provider=true
--- 200

{"people":[]}

=== that list cannot be searched
GET /_jeton/person?earlier_provider=true&name=ann
--- 400

{"error":{"root_cause":[{"type":"illegal_argument_exception","reason":"give either [name] or [earlier_provider]"}],"type":"illegal_argument_exception","reason":"…"},"status":400}

=== until she is enabled
POST /_jeton/person/oidc:Ann%2520Lee%252Fops%230b830f8ba633802fa747/_enable
--- 200

{"found":true}

=== she can be disabled although she is deleted
POST /_jeton/person/oidc:Ann%2520Lee%252Fops%230b830f8ba633802fa747/_disable
--- 200

{"found":true}

=== an unknown ID enables nobody
PUT /_jeton/person/oidc:Ann%2520Lee%252Fops%2300000000000000000000/_enable
--- 404

{"found":false}

=== and disables nobody
POST /_jeton/person/oidc:Ann%2520Lee%252Fops%2300000000000000000000/_disable
--- 404

{"found":false}
