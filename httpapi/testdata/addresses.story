=== the cluster and its members
GET /_jeton/addresses
--- 200

{"cluster_uuid":"Xk2","addresses":["127.0.0.1:9200","127.0.0.1:9201","127.0.0.1:9202","127.0.0.1:9203"]}
