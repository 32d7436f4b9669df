# Three nodes that form one cluster. See docs/install.md.
x-node: &node
  image: localhost/blanket
  restart: unless-stopped
  # It sets BLANKET_SECRET. Under `environment`, podman-compose would print the value.
  env_file: .env

services:
  rabbit:
    <<: *node
    hostname: rabbit
    command: node --advertise rabbit:8774 --join otter:8774 --join badger:8774
    volumes: ["rabbit:/data"]
    ports: ["127.0.0.1:8773:8773"]
  otter:
    <<: *node
    hostname: otter
    command: node --advertise otter:8774 --join rabbit:8774 --join badger:8774
    volumes: ["otter:/data"]
  badger:
    <<: *node
    hostname: badger
    command: node --advertise badger:8774 --join rabbit:8774 --join otter:8774
    volumes: ["badger:/data"]

volumes:
  rabbit:
  otter:
  badger:
