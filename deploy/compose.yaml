# Three nodes on one host, with clients at 127.0.0.1:2379, 127.0.0.1:22379 and 127.0.0.1:32379.
# Build the image first, as described in the Containerfile. Then:
#
#   docker compose -f deploy/compose.yaml up --wait
name: quorate

x-node: &node
  image: quorate:0.3.0
  pull_policy: never
  command:
    - serve
    - --data-dir=/var/lib/quorate/data
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --initial-cluster=n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
    - --initial-cluster-token=compose
  healthcheck:
    test: [CMD, quorate, endpoint, health]
    interval: 10s
    timeout: 10s
    start_period: 60s
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  n1:
    <<: *node
    environment:
      QUORATE_NAME: n1
      QUORATE_ADVERTISE_CLIENT_URLS: http://n1:2379
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["n1:/var/lib/quorate"]
  n2:
    <<: *node
    environment:
      QUORATE_NAME: n2
      QUORATE_ADVERTISE_CLIENT_URLS: http://n2:2379
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["n2:/var/lib/quorate"]
  n3:
    <<: *node
    environment:
      QUORATE_NAME: n3
      QUORATE_ADVERTISE_CLIENT_URLS: http://n3:2379
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["n3:/var/lib/quorate"]

volumes:
  n1:
  n2:
  n3:
