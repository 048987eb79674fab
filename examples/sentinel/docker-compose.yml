# A primary named mymaster, two replicas and three sentinels. In the root of the repository:
#
#   docker build -t clusternode .
#   docker compose -f examples/sentinel/docker-compose.yml up --detach
#
# Clients run on the Compose network and ask sentinel-1:26379 through sentinel-3:26379 for the primary. No port is
# published, because the sentinels reply with hostnames that resolve only on that network.
#
# Optional variable, from the environment or an .env file:
#
#   REDIS_PASSWORD  the password of the nodes and the sentinels; by default there is none
#
# `docker compose down` keeps the data and the roles, `down --volumes` removes them.

x-node: &node
  build: .
  image: clusternode-sentinel-example
  restart: unless-stopped
  # On shutdown, a primary waits up to ten seconds for its replicas (shutdown-timeout) and then saves.
  stop_grace_period: 30s

x-sentinel: &sentinel
  build: .
  image: clusternode-sentinel-example
  restart: unless-stopped
  healthcheck:
    test: [CMD, /clusternode, health, "26379"]
  depends_on:
    node-1: {condition: service_healthy}
    node-2: {condition: service_healthy}
    node-3: {condition: service_healthy}

# Each list item is one argument, so the password can contain any characters. It must not begin with "--".
services:
  node-1:
    <<: *node
    command: [/data/primary.conf, --replica-announce-ip, node-1, --appendonly, "yes", --protected-mode, "no",
      --requirepass, "${REDIS_PASSWORD:-}", --masterauth, "${REDIS_PASSWORD:-}"]
    volumes: ["node-1:/data"]
  node-2:
    <<: *node
    command: [/data/replica.conf, --replica-announce-ip, node-2, --appendonly, "yes", --protected-mode, "no",
      --requirepass, "${REDIS_PASSWORD:-}", --masterauth, "${REDIS_PASSWORD:-}"]
    volumes: ["node-2:/data"]
  node-3:
    <<: *node
    command: [/data/replica.conf, --replica-announce-ip, node-3, --appendonly, "yes", --protected-mode, "no",
      --requirepass, "${REDIS_PASSWORD:-}", --masterauth, "${REDIS_PASSWORD:-}"]
    volumes: ["node-3:/data"]

  sentinel-1:
    <<: *sentinel
    command: [/data/sentinel.conf, --sentinel, announce-ip, sentinel-1,
      --requirepass, "${REDIS_PASSWORD:-}", --sentinel, auth-pass, mymaster, "${REDIS_PASSWORD:-}"]
    volumes: ["sentinel-1:/data"]
  sentinel-2:
    <<: *sentinel
    command: [/data/sentinel.conf, --sentinel, announce-ip, sentinel-2,
      --requirepass, "${REDIS_PASSWORD:-}", --sentinel, auth-pass, mymaster, "${REDIS_PASSWORD:-}"]
    volumes: ["sentinel-2:/data"]
  sentinel-3:
    <<: *sentinel
    command: [/data/sentinel.conf, --sentinel, announce-ip, sentinel-3,
      --requirepass, "${REDIS_PASSWORD:-}", --sentinel, auth-pass, mymaster, "${REDIS_PASSWORD:-}"]
    volumes: ["sentinel-3:/data"]

volumes:
  node-1:
  node-2:
  node-3:
  sentinel-1:
  sentinel-2:
  sentinel-3:
