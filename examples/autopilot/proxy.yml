# Adds the proxy to docker-compose.yml, for clients without a cluster mode:
#
#   docker compose -f docker-compose.yml -f proxy.yml up --detach
#
# Clients on the Compose network connect to redis://node:6380/1. The name resolves to all containers that are running.
# Database 0 is sharded, and 1 to 15 are pinned. Pinning cannot be undone, so name both files in every later `up`.

services:
  node:
    entrypoint: [/clusternode, --proxy-port, "6380", --cluster-databases, "16", --cluster-pinned-from, "1"]
