x-common: &common
  image: null
  # The image is built here. An image of this name in a registry is not ours.
  pull_policy: never
  # A node that a fault stopped stays down until the orchestrator restarts it.
  restart: "no"
  # PID 1 ignores a SIGKILL that it sends to itself, so the node must not be PID 1.
  init: true
  read_only: true
  user: "10001:10001"
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging:
    driver: json-file
    options: {max-size: 50m, max-file: "3"}

x-node: &node
  <<: *common
  command: [serve]
  depends_on:
    format: {condition: service_completed_successfully}
  # Not below /run, where Podman can make the mount writable only for root.
  tmpfs: ["/tmp:size=1m,mode=1777"]
  # Lets a node that starts while a link is disconnected bind that link's address,
  # so that it is reachable as soon as the link is reconnected.
  sysctls: {net.ipv4.ip_nonlocal_bind: "1"}
  stop_grace_period: 5s
  # The node touches a file while it serves. Reading the file's age is cheap, but
  # entering the container is not. So each check of a recently healthy node waits
  # eight seconds, while any other node is checked at once.
  healthcheck:
    test:
      - CMD-SHELL
      - >-
        new() { test $$(( $$(date +%s) - $$(stat -c %Y "$$1" || echo 0) )) -le 3; };
        new HEALTH_FILE.seen && sleep 8;
        new HEALTH_FILE && touch HEALTH_FILE.seen
    interval: 1s
    timeout: 12s
    retries: 3
    start_period: 30s

services:
  # Formats all state directories together, once. A node never formats its own.
  # At each start it also writes the disks' cluster identity to a shared volume,
  # so that a node with another cluster's disk refuses to start.
  format:
    <<: *common
    # Only this service builds the image, because parallel builds of one name collide.
    build:
      context: null
      target: null
      args:
        BASE_IMAGE: ${PAXOS_LAB_BASE_IMAGE:-python:3.14-slim-trixie}
    network_mode: none
  n1:
    <<: *node
  n2:
    <<: *node
  n3:
    <<: *node
  n4:
    <<: *node
  n5:
    <<: *node
  n6:
    <<: *node
  n7:
    <<: *node
  n8:
    <<: *node
  n9:
    <<: *node
  lab:
    # Opt-in, because the engine's socket is as powerful as root on the host. There is no
    # depends_on, because `docker compose run` would then restart the nodes that you killed.
    profiles: [lab]
    image: paxos-lab/lab:latest
    pull_policy: never
    build:
      context: null
      dockerfile: Dockerfile.lab
      args:
        BASE_IMAGE: ${PAXOS_LAB_BASE_IMAGE:-python:3.14-slim-trixie}
    restart: "no"
    init: true
    # SELinux would deny access to the socket and the clone.
    security_opt: ["no-new-privileges:true", "label=disable"]
    ports: ["127.0.0.1:${PAXOS_LAB_WEB_PORT:-8642}:8642"]
    # No node is on this network, so no node can connect to the web UI.
    networks: [lab]
networks:
  control:
    # This network publishes ports, so it cannot be internal. Without masquerading,
    # replies from outside cannot reach the containers.
    driver_opts:
      com.docker.network.bridge.enable_ip_masquerade: "false"
