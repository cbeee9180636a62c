=== an issuer with pasted keys
PUT /_jeton/issuer/github
Content-Type: application/json

{"preset":"github","jwks":{"keys":[{"kty":"OKP","crv":"Ed25519","kid":"k1","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"},{"kty":"oct","kid":"shared","k":"AAAA"}]}}
--- 200

{"created":true,"warnings":["keys in [jwks] that are ignored: 1; the first is key 2 (kid [shared]): it is not a public RSA, EC or Ed25519 key"]}

=== an issuer whose keys are fetched
PUT /_jeton/issuer/cluster
Content-Type: application/json

{"preset":"kubernetes","audience":"jeton"}
--- 200

{"created":true}

=== a refresh
POST /_jeton/issuer/cluster/_refresh
--- 200

{"acknowledged":true}

=== a trust before the cluster has a name
PUT /_security/service/apps/worker/credential/trust/main
Content-Type: application/json

{"issuer":"github","claims":{"repository_id":42,"ref":"refs/heads/main","event_name":"push"}}
--- 400

{"error":{"root_cause":[{"type":"illegal_argument_exception","reason":"a trust needs the cluster setting [oauth.issuer], the URL that JWTs name as their audience; set it to the cluster's public URL, for example with `jeton settings set oauth.issuer=https://jeton.example`"}],"type":"illegal_argument_exception","reason":"a trust needs the cluster setting [oauth.issuer], the URL that JWTs name as their audience; set it to the cluster's public URL, for example with `jeton settings set oauth.issuer=https://jeton.example`"},"status":400}

=== the name of the cluster
PUT /_cluster/settings
Content-Type: application/json

{"persistent":{"oauth.issuer":"https://jeton.example"}}
--- 200

{"acknowledged":true,"persistent":{"oauth":{"issuer":"https://jeton.example"}},"transient":{}}

=== a trust
PUT /_security/service/apps/worker/credential/trust/main
Content-Type: application/json

{"issuer":"github","claims":{"repository_id":42,"ref":"refs/heads/main","event_name":"push"}}
--- 200

{"created":true}

=== the same trust again
PUT /_security/service/apps/worker/credential/trust/main
Content-Type: application/json

{"issuer":"github","claims":{"repository_id":42,"ref":"refs/heads/main","event_name":"push"}}
--- 200

{"created":false}

=== a trust by name
PUT /_security/service/apps/worker/credential/trust/tags
Content-Type: application/json

{"issuer":"github","claims":{"repository":"acme/shop","ref":"refs/tags/*","event_name":"push"},"roles":["viewer"],"single_use":true,"description":"releases"}
--- 200

{"created":true,"warnings":["[repository] matches by a name, which a stranger can register after a rename or deletion; match [repository_id] too"]}

=== a trust for every customer
PUT /_security/service/apps/worker/credential/trust/all
Content-Type: application/json

{"issuer":"github","claims":{"sub":"repo:*"}}
--- 400

{"error":{"root_cause":[{"type":"action_request_validation_exception","reason":"Validation Failed: 1: this trust would admit strangers: none of its claims limits it to one owner's workloads at issuer [github]; add [repository_id] or [repository_owner_id] with an exact value;"}],"type":"action_request_validation_exception","reason":"Validation Failed: 1: this trust would admit strangers: none of its claims limits it to one owner's workloads at issuer [github]; add [repository_id] or [repository_owner_id] with an exact value;"},"status":400}

=== one trust
GET /_security/service/apps/worker/credential/trust/tags
--- 200

{"service_account":"apps/worker","name":"tags","issuer":"github","claims":{"event_name":"push","ref":"refs/tags/*","repository":"acme/shop"},"roles":["viewer"],"single_use":true,"description":"releases","creation":1767222000000,"creator":{"principal":"elastic","realm":"reserved"},"warnings":["[repository] matches by a name, which a stranger can register after a rename or deletion; match [repository_id] too"]}

=== the trusts of an issuer
GET /_security/service/_trusts?issuer=github&filter_path=count,trusts.name
--- 200

{"count":2,"trusts":[{"name":"main"},{"name":"tags"}]}

=== credentials do not count trusts
GET /_security/service/apps/worker/credential?filter_path=count
--- 200

{"count":2}

=== one issuer
GET /_jeton/issuer/github
--- 200

{"name":"github","preset":"github","url":"https://token.actions.githubusercontent.com","jwks":{"keys":[{"kty":"OKP","kid":"k1","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]},"expected_audience":"https://jeton.example","keys":{"state":"pasted","ids":["k1"],"confirmed":1767222000000},"trusts":2,"creation":1767222000000,"creator":{"principal":"elastic","realm":"reserved"}}

=== all issuers
GET /_jeton/issuer?filter_path=count,issuers.name,issuers.url,issuers.keys
--- 200

{"count":2,"issuers":[{"name":"cluster","url":"https://kubernetes.default.svc.cluster.local","keys":{"state":"pending","ids":[]}},{"name":"github","url":"https://token.actions.githubusercontent.com","keys":{"state":"pasted","ids":["k1"],"confirmed":1767222000000}}]}

=== an issuer with trusts stays
DELETE /_jeton/issuer/github
--- 400

{"error":{"root_cause":[{"type":"illegal_argument_exception","reason":"cannot delete issuer [github] because it has trusts; delete them first, or set force=true to delete them with it"}],"type":"illegal_argument_exception","reason":"cannot delete issuer [github] because it has trusts; delete them first, or set force=true to delete them with it"},"status":400}

=== deleting a trust
DELETE /_security/service/apps/worker/credential/trust/main
--- 200

{"found":true}

=== deleting an issuer with its trusts
DELETE /_jeton/issuer/github?force
--- 200

{"found":true}

=== no trust is left
GET /_security/service/apps/worker/credential/trust
--- 200

{"count":0,"trusts":[]}
