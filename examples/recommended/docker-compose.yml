# The recommended set-up: three shards with a replica each, TLS, a password and the proxy. See docs/start/docker.md.
#
#   docker compose up --detach
#   docker compose run --rm tools cluster tenant add app --timeout 60000
#   docker compose cp node-1:/data/ca.crt .
#
# Containers on the Compose network use the printed URL as it is. On the host, replace its host name with localhost.
# The dashboard is at https://localhost:9379/. The ports 7380 to 7384 and 9380 to 9384 lead to the other nodes.
#
# Optional variables, from the environment or an .env file:
#
#   NODE_MEMORY  the memory limit of each node, from which its maxmemory follows; the default is 2g
#   COMMIT       the commit that a newly built image reports, as packaging/commit prints it
#
# `docker compose down` keeps the data and the secrets, `down --volumes` removes them.

x-node: &node
  image: clusternode
  command: [/data/clusternode.conf]
  depends_on:
    init: {condition: service_completed_successfully}
  restart: unless-stopped
  # This must cover a failover, the draining of clients and the final save.
  stop_grace_period: 10m
  mem_limit: ${NODE_MEMORY:-2g}
  healthcheck:
    test: [CMD, /clusternode, health, --tls]

services:
  # Writes each node's files into its volume, and leaves existing ones alone.
  init:
    build:
      context: ../..
      args:
        COMMIT: ${COMMIT:-}
    image: clusternode
    entrypoint: [/clusternode, init, --out, /data]
    command: [node-1, node-2, node-3, node-4, node-5, node-6]
    # New volumes belong to root. init gives the files to the owner of /data, which is the image's user.
    user: "0"
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    healthcheck: {disable: true}
    volumes:
      - admin:/data
      - node-1:/data/node-1-6379
      - node-2:/data/node-2-6379
      - node-3:/data/node-3-6379
      - node-4:/data/node-4-6379
      - node-5:/data/node-5-6379
      - node-6:/data/node-6-6379

  node-1:
    <<: *node
    volumes: ["node-1:/data"]
    ports: ["127.0.0.1:7379:7379", "127.0.0.1:9379:9379"]
  node-2:
    <<: *node
    volumes: ["node-2:/data"]
    ports: ["127.0.0.1:7380:7379", "127.0.0.1:9380:9379"]
  node-3:
    <<: *node
    volumes: ["node-3:/data"]
    ports: ["127.0.0.1:7381:7379", "127.0.0.1:9381:9379"]
  node-4:
    <<: *node
    volumes: ["node-4:/data"]
    ports: ["127.0.0.1:7382:7379", "127.0.0.1:9382:9379"]
  node-5:
    <<: *node
    volumes: ["node-5:/data"]
    ports: ["127.0.0.1:7383:7379", "127.0.0.1:9383:9379"]
  node-6:
    <<: *node
    volumes: ["node-6:/data"]
    ports: ["127.0.0.1:7384:7379", "127.0.0.1:9384:9379"]

  # Runs a subcommand with the cluster's addresses, password and CA. `up` does not start it.
  tools:
    image: clusternode
    profiles: [tools]
    environment:
      CLUSTERNODE_PROFILE: /data/profile
    healthcheck: {disable: true}
    volumes: ["admin:/data"]

volumes:
  # The profile and the CA's key. No node mounts it.
  admin:
  node-1:
  node-2:
  node-3:
  node-4:
  node-5:
  node-6:
