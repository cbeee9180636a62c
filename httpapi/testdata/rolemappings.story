=== there are none at first
GET /_security/role_mapping
--- 200

{}

=== a mapping for a group
PUT /_security/role_mapping/platform?refresh=wait_for
Content-Type: application/json

{"enabled":true,"roles":["viewer"],"rules":{"field":{"groups":"platform-team"}}}
--- 200

{"role_mapping":{"created":true}}

=== POST replaces it too
POST /_security/role_mapping/platform
Content-Type: application/json

{"enabled":false,"roles":["viewer","editor"],"role_templates":[],"rules":{"field":{"groups":"platform-team"}},"metadata":{"version":2}}
--- 200

{"role_mapping":{"created":false}}

=== a mapping that matches everybody
PUT /_security/role_mapping/all.staff
Content-Type: application/json

{"enabled":true,"roles":["viewer"],"rules":{"field":{"realm.name":"corp"}}}
--- 200

{"role_mapping":{"created":true},"warnings":["the [rules] match everybody who can sign in at the provider, …"]}

=== several names
GET /_security/role_mapping/platform,unheard-of,all.staff
--- 200

{"all.staff":{"enabled":true,"roles":["viewer"],"rules":{"field":{"realm.name":"corp"}},"metadata":{}},"platform":{"enabled":false,"roles":["editor","viewer"],"rules":{"field":{"groups":"platform-team"}},"metadata":{"version":2}}}

=== an unknown name
GET /_security/role_mapping/unheard-of
--- 404

{}

=== the mappings that give a role
GET /_jeton/role/editor/holders
--- 200

{"service_accounts":["apps/worker"],"users":["joe"],"file_users":["joe"],"role_mappings":["platform"]}

=== templates are refused
PUT /_security/role_mapping/templated
Content-Type: application/json

{"enabled":true,"role_templates":[{"template":{"source":"{{groups}}"}}],"rules":{"field":{"groups":"a"}}}
--- 400

{"error":{"root_cause":[{"type":"illegal_argument_exception","reason":"[role_templates] are not supported, …"}],"type":"illegal_argument_exception","reason":"[role_templates] are not supported, …"},"status":400}

=== a mapping without roles and rules
PUT /_security/role_mapping/empty
Content-Type: application/json

{"enabled":true,"metadata":{"_reserved":true}}
--- 400

{"error":{"root_cause":[{"type":"action_request_validation_exception","reason":"…"}],"type":"action_request_validation_exception","reason":"Validation Failed: 1: a role mapping must have 1 to … [roles], but has 0;2: a role mapping needs [rules];3: the keys of [metadata] may not start with [_];"},"status":400}

=== a deletion
DELETE /_security/role_mapping/platform
--- 200

{"found":true}

=== the same deletion again
DELETE /_security/role_mapping/platform
--- 404

{"found":false}
