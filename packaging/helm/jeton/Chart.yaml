apiVersion: v2
name: jeton
description: A clustered store for machine credentials, which gateways ask whether a request may pass
type: application
version: 0.1.0
appVersion: dev
# For the sleep action of preStop.
kubeVersion: ">=1.30.0-0"
