# A cluster of 5 nodes.  Written by `make compose`; edit
# orchestrator/backends/docker/compose_file.py or compose_frame.yml instead.
#
# `make up NODES=5` builds the image and starts it; by hand it is
# `docker-compose -p paxos-lab-5 up --detach`.  The project's name must be given,
# because Compose v1 reads none from the file.

x-common: &common
  image: paxos-lab/node:latest
  build:
    context: .
    target: node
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
  pids_limit: 256
  mem_limit: 512m
  cpus: 1.0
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
        new /run/paxos/healthy.seen && sleep 8;
        new /run/paxos/healthy && touch /run/paxos/healthy.seen
    interval: 1s
    timeout: 12s
    retries: 3
    start_period: 30s

services:
  # Makes all state directories together, once: a node never makes its own.
  format:
    <<: *common
    network_mode: none
    container_name: paxos-lab-5_format
    labels: {lab.paxos: "1", lab.paxos.nodes: "5"}
    command:
      - format-all
      - --majority
      - --cluster
      - paxos-lab-5
      - --members
      - n1,n2,n3,n4,n5
      - --root
      - /states
    volumes:
      - n1:/states/n1
      - n2:/states/n2
      - n3:/states/n3
      - n4:/states/n4
      - n5:/states/n5

  n1:
    <<: *node
    container_name: paxos-lab-5_n1
    hostname: n1
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.node: n1}
    environment:
      PAXOS_NODE: n1
      PAXOS_MEMBERS: n1,n2,n3,n4,n5
      PAXOS_CLUSTER: paxos-lab-5
      PAXOS_IDENTITY: ${PAXOS_LAB_IDENTITY:-}
      PAXOS_STATE_DIR: /state
      PAXOS_LISTEN: 10.213.50.2:7100,10.213.50.10:7100,10.213.50.18:7100,10.213.50.26:7100,10.213.59.2:7100
      PAXOS_CONTROL_LISTEN: 10.213.59.2:7000
      PAXOS_CONTROL_REFUSES: 10.213.50.0/23,10.213.59.3,10.213.59.4,10.213.59.5,10.213.59.6
      PAXOS_PEERS: n2=10.213.50.3:7100,n3=10.213.50.11:7100,n4=10.213.50.19:7100,n5=10.213.50.27:7100
      PAXOS_HEALTH_FILE: /run/paxos/healthy
    volumes:
      - n1:/state
    ports:
      - "127.0.0.1:7001:7000"
      - "127.0.0.1:7101:7100"
    networks:
      control: {ipv4_address: 10.213.59.2}
      cable-n1-n2: {ipv4_address: 10.213.50.2}
      cable-n1-n3: {ipv4_address: 10.213.50.10}
      cable-n1-n4: {ipv4_address: 10.213.50.18}
      cable-n1-n5: {ipv4_address: 10.213.50.26}

  n2:
    <<: *node
    container_name: paxos-lab-5_n2
    hostname: n2
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.node: n2}
    environment:
      PAXOS_NODE: n2
      PAXOS_MEMBERS: n1,n2,n3,n4,n5
      PAXOS_CLUSTER: paxos-lab-5
      PAXOS_IDENTITY: ${PAXOS_LAB_IDENTITY:-}
      PAXOS_STATE_DIR: /state
      PAXOS_LISTEN: 10.213.50.3:7100,10.213.50.34:7100,10.213.50.42:7100,10.213.50.50:7100,10.213.59.3:7100
      PAXOS_CONTROL_LISTEN: 10.213.59.3:7000
      PAXOS_CONTROL_REFUSES: 10.213.50.0/23,10.213.59.2,10.213.59.4,10.213.59.5,10.213.59.6
      PAXOS_PEERS: n1=10.213.50.2:7100,n3=10.213.50.35:7100,n4=10.213.50.43:7100,n5=10.213.50.51:7100
      PAXOS_HEALTH_FILE: /run/paxos/healthy
    volumes:
      - n2:/state
    ports:
      - "127.0.0.1:7002:7000"
      - "127.0.0.1:7102:7100"
    networks:
      control: {ipv4_address: 10.213.59.3}
      cable-n1-n2: {ipv4_address: 10.213.50.3}
      cable-n2-n3: {ipv4_address: 10.213.50.34}
      cable-n2-n4: {ipv4_address: 10.213.50.42}
      cable-n2-n5: {ipv4_address: 10.213.50.50}

  n3:
    <<: *node
    container_name: paxos-lab-5_n3
    hostname: n3
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.node: n3}
    environment:
      PAXOS_NODE: n3
      PAXOS_MEMBERS: n1,n2,n3,n4,n5
      PAXOS_CLUSTER: paxos-lab-5
      PAXOS_IDENTITY: ${PAXOS_LAB_IDENTITY:-}
      PAXOS_STATE_DIR: /state
      PAXOS_LISTEN: 10.213.50.11:7100,10.213.50.35:7100,10.213.50.58:7100,10.213.50.66:7100,10.213.59.4:7100
      PAXOS_CONTROL_LISTEN: 10.213.59.4:7000
      PAXOS_CONTROL_REFUSES: 10.213.50.0/23,10.213.59.2,10.213.59.3,10.213.59.5,10.213.59.6
      PAXOS_PEERS: n1=10.213.50.10:7100,n2=10.213.50.34:7100,n4=10.213.50.59:7100,n5=10.213.50.67:7100
      PAXOS_HEALTH_FILE: /run/paxos/healthy
    volumes:
      - n3:/state
    ports:
      - "127.0.0.1:7003:7000"
      - "127.0.0.1:7103:7100"
    networks:
      control: {ipv4_address: 10.213.59.4}
      cable-n1-n3: {ipv4_address: 10.213.50.11}
      cable-n2-n3: {ipv4_address: 10.213.50.35}
      cable-n3-n4: {ipv4_address: 10.213.50.58}
      cable-n3-n5: {ipv4_address: 10.213.50.66}

  n4:
    <<: *node
    container_name: paxos-lab-5_n4
    hostname: n4
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.node: n4}
    environment:
      PAXOS_NODE: n4
      PAXOS_MEMBERS: n1,n2,n3,n4,n5
      PAXOS_CLUSTER: paxos-lab-5
      PAXOS_IDENTITY: ${PAXOS_LAB_IDENTITY:-}
      PAXOS_STATE_DIR: /state
      PAXOS_LISTEN: 10.213.50.19:7100,10.213.50.43:7100,10.213.50.59:7100,10.213.50.74:7100,10.213.59.5:7100
      PAXOS_CONTROL_LISTEN: 10.213.59.5:7000
      PAXOS_CONTROL_REFUSES: 10.213.50.0/23,10.213.59.2,10.213.59.3,10.213.59.4,10.213.59.6
      PAXOS_PEERS: n1=10.213.50.18:7100,n2=10.213.50.42:7100,n3=10.213.50.58:7100,n5=10.213.50.75:7100
      PAXOS_HEALTH_FILE: /run/paxos/healthy
    volumes:
      - n4:/state
    ports:
      - "127.0.0.1:7004:7000"
      - "127.0.0.1:7104:7100"
    networks:
      control: {ipv4_address: 10.213.59.5}
      cable-n1-n4: {ipv4_address: 10.213.50.19}
      cable-n2-n4: {ipv4_address: 10.213.50.43}
      cable-n3-n4: {ipv4_address: 10.213.50.59}
      cable-n4-n5: {ipv4_address: 10.213.50.74}

  n5:
    <<: *node
    container_name: paxos-lab-5_n5
    hostname: n5
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.node: n5}
    environment:
      PAXOS_NODE: n5
      PAXOS_MEMBERS: n1,n2,n3,n4,n5
      PAXOS_CLUSTER: paxos-lab-5
      PAXOS_IDENTITY: ${PAXOS_LAB_IDENTITY:-}
      PAXOS_STATE_DIR: /state
      PAXOS_LISTEN: 10.213.50.27:7100,10.213.50.51:7100,10.213.50.67:7100,10.213.50.75:7100,10.213.59.6:7100
      PAXOS_CONTROL_LISTEN: 10.213.59.6:7000
      PAXOS_CONTROL_REFUSES: 10.213.50.0/23,10.213.59.2,10.213.59.3,10.213.59.4,10.213.59.5
      PAXOS_PEERS: n1=10.213.50.26:7100,n2=10.213.50.50:7100,n3=10.213.50.66:7100,n4=10.213.50.74:7100
      PAXOS_HEALTH_FILE: /run/paxos/healthy
    volumes:
      - n5:/state
    ports:
      - "127.0.0.1:7005:7000"
      - "127.0.0.1:7105:7100"
    networks:
      control: {ipv4_address: 10.213.59.6}
      cable-n1-n5: {ipv4_address: 10.213.50.27}
      cable-n2-n5: {ipv4_address: 10.213.50.51}
      cable-n3-n5: {ipv4_address: 10.213.50.67}
      cable-n4-n5: {ipv4_address: 10.213.50.75}

networks:
  control:
    # Ports are published through it, so it cannot be internal; without
    # masquerading no answer from outside finds its way back.
    driver_opts:
      com.docker.network.bridge.enable_ip_masquerade: "false"
    name: paxos-lab-5_control
    driver: bridge
    ipam: {config: [subnet: 10.213.59.0/28]}
    labels: {lab.paxos: "1", lab.paxos.nodes: "5"}
  cable-n1-n2:
    name: paxos-lab-5_cable-n1-n2
    driver: bridge
    ipam: {config: [subnet: 10.213.50.0/29]}
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.cable: n1-n2}
    internal: true
  cable-n1-n3:
    name: paxos-lab-5_cable-n1-n3
    driver: bridge
    ipam: {config: [subnet: 10.213.50.8/29]}
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.cable: n1-n3}
    internal: true
  cable-n1-n4:
    name: paxos-lab-5_cable-n1-n4
    driver: bridge
    ipam: {config: [subnet: 10.213.50.16/29]}
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.cable: n1-n4}
    internal: true
  cable-n1-n5:
    name: paxos-lab-5_cable-n1-n5
    driver: bridge
    ipam: {config: [subnet: 10.213.50.24/29]}
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.cable: n1-n5}
    internal: true
  cable-n2-n3:
    name: paxos-lab-5_cable-n2-n3
    driver: bridge
    ipam: {config: [subnet: 10.213.50.32/29]}
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.cable: n2-n3}
    internal: true
  cable-n2-n4:
    name: paxos-lab-5_cable-n2-n4
    driver: bridge
    ipam: {config: [subnet: 10.213.50.40/29]}
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.cable: n2-n4}
    internal: true
  cable-n2-n5:
    name: paxos-lab-5_cable-n2-n5
    driver: bridge
    ipam: {config: [subnet: 10.213.50.48/29]}
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.cable: n2-n5}
    internal: true
  cable-n3-n4:
    name: paxos-lab-5_cable-n3-n4
    driver: bridge
    ipam: {config: [subnet: 10.213.50.56/29]}
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.cable: n3-n4}
    internal: true
  cable-n3-n5:
    name: paxos-lab-5_cable-n3-n5
    driver: bridge
    ipam: {config: [subnet: 10.213.50.64/29]}
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.cable: n3-n5}
    internal: true
  cable-n4-n5:
    name: paxos-lab-5_cable-n4-n5
    driver: bridge
    ipam: {config: [subnet: 10.213.50.72/29]}
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.cable: n4-n5}
    internal: true

volumes:
  n1:
    name: paxos-lab-5_n1
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.node: n1}
  n2:
    name: paxos-lab-5_n2
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.node: n2}
  n3:
    name: paxos-lab-5_n3
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.node: n3}
  n4:
    name: paxos-lab-5_n4
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.node: n4}
  n5:
    name: paxos-lab-5_n5
    labels: {lab.paxos: "1", lab.paxos.nodes: "5", lab.paxos.node: n5}
