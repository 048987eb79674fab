# A cluster of three primaries with a replica each:
#
#   docker compose up --detach
#   redis-cli -c -p 7001 set greeting hello
#
# The dashboard is at http://127.0.0.1:27001/. The other nodes serve it on ports 27002 through 27006, also only on 127.0.0.1.
#
# Clients on the host connect to 127.0.0.1:7001 through 7006. Containers on the Compose network connect to node-1:6379
# through node-6:6379. Each node announces the addresses that the client can reach.
#
# Optional variables, from the environment or an .env file:
#
#   COMMIT              the commit that a newly built image reports, as packaging/commit prints it
#   CLUSTER_PASSWORD    the password of clients and replicas; by default there is none
#   CLUSTER_SECRET      authenticates the cluster bus in place of the password
#   CLUSTER_HOST        an address of the host, such as 192.168.1.5, to expose the cluster to other machines;
#                       it needs CLUSTER_PASSWORD
#   CLUSTER_DURABILITY  async for asynchronous replication; by default a failover loses no acknowledged write
#   CLUSTER_VALUE_COMPRESSION
#                       yes to compress idle values in memory; the default is no
#   CLUSTER_DASHBOARD_PORT_1 through CLUSTER_DASHBOARD_PORT_6
#                       the host port of each node's dashboard, if the default is in use
#
# `docker compose down` keeps the data, `down --volumes` removes it. With docker-compose 1.x, set DOCKER_BUILDKIT=1.

x-node: &node
  build:
    context: .
    args:
      COMMIT: ${COMMIT:-}
  image: clusternode
  restart: unless-stopped
  # On shutdown, a node waits up to ten seconds for its replicas (shutdown-timeout) and then saves.
  stop_grace_period: 30s
  environment: &cli-environment
    REDISCLI_AUTH: ${CLUSTER_PASSWORD:-}
  # Each list item is one argument, so the password and the secret can contain any characters.
  entrypoint:
    - /clusternode
    - --cluster-enabled
    - "yes"
    - --appendonly
    - "yes"
    - --requirepass
    - ${CLUSTER_PASSWORD:-}
    - --masterauth
    - ${CLUSTER_PASSWORD:-}
    - --cluster-secret
    - ${CLUSTER_SECRET:-}
    - --cluster-durability
    - ${CLUSTER_DURABILITY:-auto}
    - --value-compression
    - ${CLUSTER_VALUE_COMPRESSION:-no}
    - --cluster-node-timeout
    - "5000"
    - --protected-mode
    - "no"
    - --dashboard-port
    - "8080"
    # Recreated containers get new IP addresses, so the nodes rediscover each other by hostname.
    - --cluster-seeds
    - node-1:6379 node-2:6379 node-3:6379 node-4:6379 node-5:6379 node-6:6379

services:
  node-1:
    <<: *node
    command: --cluster-listener 7001 announce ${CLUSTER_HOST:-127.0.0.1}:7001
    ports: ["${CLUSTER_HOST:-127.0.0.1}:7001:7001", "127.0.0.1:${CLUSTER_DASHBOARD_PORT_1:-27001}:8080"]
    volumes: ["node-1:/data"]
  node-2:
    <<: *node
    command: --cluster-listener 7002 announce ${CLUSTER_HOST:-127.0.0.1}:7002
    ports: ["${CLUSTER_HOST:-127.0.0.1}:7002:7002", "127.0.0.1:${CLUSTER_DASHBOARD_PORT_2:-27002}:8080"]
    volumes: ["node-2:/data"]
  node-3:
    <<: *node
    command: --cluster-listener 7003 announce ${CLUSTER_HOST:-127.0.0.1}:7003
    ports: ["${CLUSTER_HOST:-127.0.0.1}:7003:7003", "127.0.0.1:${CLUSTER_DASHBOARD_PORT_3:-27003}:8080"]
    volumes: ["node-3:/data"]
  node-4:
    <<: *node
    command: --cluster-listener 7004 announce ${CLUSTER_HOST:-127.0.0.1}:7004
    ports: ["${CLUSTER_HOST:-127.0.0.1}:7004:7004", "127.0.0.1:${CLUSTER_DASHBOARD_PORT_4:-27004}:8080"]
    volumes: ["node-4:/data"]
  node-5:
    <<: *node
    command: --cluster-listener 7005 announce ${CLUSTER_HOST:-127.0.0.1}:7005
    ports: ["${CLUSTER_HOST:-127.0.0.1}:7005:7005", "127.0.0.1:${CLUSTER_DASHBOARD_PORT_5:-27005}:8080"]
    volumes: ["node-5:/data"]
  node-6:
    <<: *node
    command: --cluster-listener 7006 announce ${CLUSTER_HOST:-127.0.0.1}:7006
    ports: ["${CLUSTER_HOST:-127.0.0.1}:7006:7006", "127.0.0.1:${CLUSTER_DASHBOARD_PORT_6:-27006}:8080"]
    volumes: ["node-6:/data"]

  # Creates the cluster if it does not exist, and exits when the cluster state is ok.
  create:
    image: clusternode
    command: cluster create --if-needed --yes --replicas 1 node-1:6379 node-2:6379 node-3:6379 node-4:6379 node-5:6379 node-6:6379
    environment: *cli-environment
    restart: on-failure
    healthcheck: {disable: true}
    depends_on:
      node-1: {condition: service_healthy}
      node-2: {condition: service_healthy}
      node-3: {condition: service_healthy}
      node-4: {condition: service_healthy}
      node-5: {condition: service_healthy}
      node-6: {condition: service_healthy}

  # This service never runs. Its two items are equal only if CLUSTER_HOST is set without a password, and Compose then
  # refuses the file. A nested ${VARIABLE:?} would be plainer, but fails in Compose 1.x and 2.29.
  CLUSTER_HOST-needs-CLUSTER_PASSWORD:
    image: clusternode
    profiles: [never]
    group_add: ["${CLUSTER_PASSWORD:-}${CLUSTER_HOST:-unset}", "${CLUSTER_HOST:-}"]

volumes:
  node-1:
  node-2:
  node-3:
  node-4:
  node-5:
  node-6:
