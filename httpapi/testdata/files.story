=== the files of a single node agree
GET /_jeton/files?account=elastic/fleet-server
--- 200

{"complete":true,"differing":0,"partial":0,"entries":[],"warnings":[],"notes":[]}
