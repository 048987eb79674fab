# A cluster that forms itself from the containers of one service. To start it, and then add a shard:
#
#   docker compose up --detach
#   docker compose up --detach --scale node=8
#   docker compose exec node /clusternode cluster scale node:6379 --shards 4
#
# Clients run on the Compose network and connect to node:6379. Read docs/start/docker.md before you remove containers.
#
# Optional variables, from the environment or an .env file:
#
#   CLUSTER_PASSWORD    the password of clients and replicas; by default there is none
#   CLUSTER_SECRET      authenticates and encrypts the cluster bus; required with a password
#   CLUSTER_DURABILITY  async for asynchronous replication; by default a failover loses no acknowledged write
#   CLUSTER_VALUE_COMPRESSION
#                       yes to compress idle values in memory; the default is no
#
# Each container has an anonymous volume. `docker compose stop` keeps the data, but `up` after `down` starts an empty cluster.

services:
  node:
    build:
      context: ../..
      args:
        COMMIT: ${COMMIT:-}
    image: clusternode
    deploy:
      replicas: 6
    restart: unless-stopped
    stop_grace_period: 30s
    environment:
      REDISCLI_AUTH: ${CLUSTER_PASSWORD:-}
    command:
      - --cluster-enabled
      - "yes"
      - --cluster-autopilot
      - "yes"
      # These two only set the size of a new cluster.
      - --cluster-shards
      - "3"
      - --cluster-replicas
      - "1"
      # The name of the service resolves to all of its containers.
      - --cluster-seeds
      - node:6379
      - --cluster-node-timeout
      - "5000"
      - --cluster-durability
      - ${CLUSTER_DURABILITY:-auto}
      - --value-compression
      - ${CLUSTER_VALUE_COMPRESSION:-no}
      - --appendonly
      - "yes"
      - --requirepass
      - ${CLUSTER_PASSWORD:-}
      - --masterauth
      - ${CLUSTER_PASSWORD:-}
      - --cluster-secret
      - ${CLUSTER_SECRET:-}
      - --protected-mode
      - "no"
