x-common: &common
  image: null
  build:
    context: null
    target: null
    args:
      # `make up` gives the image that it found or made.
      BASE_IMAGE: ${PAXOS_LAB_BASE_IMAGE:-python:3.11-slim-bookworm}
  # What a fault stopped stays stopped until the lab starts it again.
  restart: "no"
  # Process 1 ignores a SIGKILL that it sends itself, so it is not the node.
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
  tmpfs: ["/run/paxos:size=1m,mode=1777"]
  # A node that starts while a cable is unplugged listens on it all the same,
  # and is heard there as soon as it is plugged in.
  sysctls: {net.ipv4.ip_nonlocal_bind: "1"}
  stop_grace_period: 5s
  # The node touches a file while it serves.  To look is cheap, to be let into the
  # container is not: so a node that was healthy a moment ago is watched for eight
  # seconds at each visit, and any other one is seen to at once.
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
  # Makes all state directories together, once: a node never makes its own.
  format:
    <<: *common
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
networks:
  control:
    # Ports are published through it, so it cannot be internal; without
    # masquerading no answer from outside finds its way back.
    driver_opts:
      com.docker.network.bridge.enable_ip_masquerade: "false"
