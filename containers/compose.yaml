# Three nodes on one machine (docs/containers.md).  In this directory:
#
#   for f in cluster.secret password.secret; do [ -s $f ] || (umask 077; openssl rand -hex 32 >$f); done
#   [ -e .env ] || echo BASE=docker.io/library/postgres:18-trixie >.env
#   docker compose up --wait
name: paxos

x-node: &node
  build:
    context: ..
    dockerfile: containers/Containerfile
    args:
      # Volumes cannot change their major version, so the default stays.
      BASE: ${BASE:-docker.io/library/postgres:15-bookworm}
  environment:
    PAXOS_PEERS: db1,db2,db3
    PAXOS_SECRET_FILE: /run/secrets/cluster
    PAXOS_ACCEPT_SECRET: ${PAXOS_ACCEPT_SECRET:-}
    PAXOS_SERVICE_NAMES: localhost,127.0.0.1
    POSTGRES_DB: app
    POSTGRES_USER: app
    POSTGRES_PASSWORD_FILE: /run/secrets/password
    POSTGRES_INITDB_ARGS: --locale=C.UTF-8
    PGDATA: /volume/data
    # For psql and paxosctl in "docker compose exec"
    PGDATABASE: app
    PGUSER: app
  secrets: [cluster, password]
  healthcheck:
    test: [CMD, paxosctl, probe]
    interval: 2s
    start_period: 5m
  restart: unless-stopped
  shm_size: 256m
  stop_grace_period: 90s

services:
  db1:
    <<: *node
    hostname: db1
    ports: ["127.0.0.1:5441:5432"]
    volumes: ["db1:/volume"]
  db2:
    <<: *node
    hostname: db2
    ports: ["127.0.0.1:5442:5432"]
    volumes: ["db2:/volume"]
  db3:
    <<: *node
    hostname: db3
    ports: ["127.0.0.1:5443:5432"]
    volumes: ["db3:/volume"]

secrets:
  cluster:
    file: cluster.secret
  password:
    file: password.secret

volumes:
  db1:
  db2:
  db3:
