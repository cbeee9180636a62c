# Three nodes that found a cluster by themselves and come back by themselves:
#
#   make image && docker compose up -d --wait
#
# docs/start/install.md, "Docker Compose", has the rest. `docker-compose` from 1.29
# on takes this file too. What may be set in .env or the environment:
#
#   ELASTIC_PASSWORD          the first password of the user elastic; else it is random
#   JETON_IMAGE               another image, which may be pulled
#   NODE0_PORT … NODE3_PORT   where each node is reached on this machine

x-service: &service
  image: ${JETON_IMAGE:-jeton:dev}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 512m
  pids_limit: 256
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

x-node: &node
  <<: *service
  command: [start]
  # A node stops when it can no longer guarantee its answers, and must be restarted.
  restart: unless-stopped
  # An orderly stop hands leadership over; it takes up to 25 s.
  stop_grace_period: 30s
  depends_on:
    join-secret:
      condition: service_completed_successfully
  healthcheck:
    test: [CMD, /usr/bin/jeton, ready]
    interval: 5s
    timeout: 5s
    retries: 3
    start_period: 60s

# The same for every node. Delete the first setting once the cluster exists.
x-settings: &settings
  JETON_CLUSTER_INITIAL_MASTER_NODES: node0,node1,node2
  JETON_DISCOVERY_SEED_HOSTS: node0,node1,node2
  JETON_CLUSTER_JOIN_SECRET_FILE: /run/jeton/join_secret
  JETON_NETWORK_HOST: 0.0.0.0
  JETON_XPACK_SECURITY_HTTP_SSL_ENABLED: "true"
  # All that is a node's own is in its volume: the root is read-only.
  JETON_PATH_DATA: /var/lib/jeton/data
  JETON_PATH_CONF: /var/lib/jeton/config
  ELASTIC_PASSWORD: ${ELASTIC_PASSWORD:-}
  # For the commands: docker compose exec node0 jeton node list
  JETON_URL: https://127.0.0.1:9200
  JETON_CACERT: /var/lib/jeton/data/ca.crt
  JETON_USER: elastic
  JETON_PASSWORD: ${ELASTIC_PASSWORD:-}
  GOMEMLIMIT: 400MiB

services:
  # Makes the secret by which nodes know each other, once, and ends.
  join-secret:
    <<: *service
    build:
      context: .
      dockerfile: packaging/image/source.Dockerfile
    command: [join-secret, /run/jeton/join_secret]
    network_mode: none
    healthcheck:
      disable: true
    volumes: ["join-secret:/run/jeton"]
    tmpfs: [/var/lib/jeton] # no volume for what it does not use

  # Nodes are known by their names, which outlive their addresses.
  node0:
    <<: *node
    environment:
      <<: *settings
      JETON_NODE_NAME: node0
      JETON_HTTP_PUBLISH_HOST: node0
      JETON_TRANSPORT_PUBLISH_HOST: node0
    ports: ["127.0.0.1:${NODE0_PORT:-9200}:9200"]
    volumes: ["node0:/var/lib/jeton", "join-secret:/run/jeton:ro"]

  node1:
    <<: *node
    environment:
      <<: *settings
      JETON_NODE_NAME: node1
      JETON_HTTP_PUBLISH_HOST: node1
      JETON_TRANSPORT_PUBLISH_HOST: node1
    ports: ["127.0.0.1:${NODE1_PORT:-9201}:9200"]
    volumes: ["node1:/var/lib/jeton", "join-secret:/run/jeton:ro"]

  node2:
    <<: *node
    environment:
      <<: *settings
      JETON_NODE_NAME: node2
      JETON_HTTP_PUBLISH_HOST: node2
      JETON_TRANSPORT_PUBLISH_HOST: node2
    ports: ["127.0.0.1:${NODE2_PORT:-9202}:9200"]
    volumes: ["node2:/var/lib/jeton", "join-secret:/run/jeton:ro"]

  # A later node, which joins: docker compose --profile more up -d node3
  node3:
    <<: *node
    profiles: [more]
    environment:
      <<: *settings
      JETON_NODE_NAME: node3
      JETON_HTTP_PUBLISH_HOST: node3
      JETON_TRANSPORT_PUBLISH_HOST: node3
    ports: ["127.0.0.1:${NODE3_PORT:-9203}:9200"]
    volumes: ["node3:/var/lib/jeton", "join-secret:/run/jeton:ro"]

volumes:
  join-secret:
  node0:
  node1:
  node2:
  node3:
