# Three primaries that back themselves up continuously to an S3-compatible server:
#
#   docker compose up --detach
#   docker compose exec node /clusternode cluster archive s3://backups/example list
#
# Clients run on the Compose network and connect to node:6379. No port is published. docs/start/docker.md shows how to restore.
# S3_ACCESS_KEY and S3_SECRET_KEY, from the environment or an .env file, replace the example's credentials.

x-credentials: &credentials
  AWS_ACCESS_KEY_ID: ${S3_ACCESS_KEY:-example-access-key}
  AWS_SECRET_ACCESS_KEY: ${S3_SECRET_KEY:-example-secret-key}
  AWS_EC2_METADATA_DISABLED: "true"

services:
  # SeaweedFS creates the bucket at the first upload. Only its S3 gateway is reachable from other containers.
  s3:
    image: chrislusf/seaweedfs:4.09
    restart: unless-stopped
    environment: *credentials
    entrypoint: [/usr/bin/weed, -logtostderr, server]
    command: >-
      -dir=/data -ip=127.0.0.1 -master.peers=none -master.telemetry=false
      -master.volumeSizeLimitMB=1024 -volume.max=100 -volume.preStopSeconds=0
      -s3 -s3.ip.bind=0.0.0.0 -s3.port.iceberg=0
    volumes:
      - archive:/data

  node:
    build:
      context: ../..
      args:
        COMMIT: ${COMMIT:-}
    image: clusternode
    deploy:
      replicas: 3
    depends_on: [s3]
    restart: unless-stopped
    stop_grace_period: 30s
    # The nodes and `clusternode cluster` read the same variables.
    environment:
      <<: *credentials
      AWS_ENDPOINT_URL: http://s3:8333
      AWS_REGION: us-east-1
    command: >-
      --archive-url s3://backups/example
      --cluster-enabled yes --cluster-autopilot yes --cluster-seeds node:6379
      --cluster-shards 3 --cluster-replicas 0 --cluster-node-timeout 5000
      --appendonly yes --protected-mode no

volumes:
  archive:
