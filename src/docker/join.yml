# The requester of docker-compose.yml extends one of these services, because Compose has no other way to make a port optional.
services:
  requester: {}
  requester-with-join-port:
    # Publish only the libp2p port, which requires an invitation. The HTTP API stays on loopback.
    ports: ["${GRAPEVINE_JOIN_PORT:-4001}:4001"]
    environment:
      # /dns also accepts an IP address instead of a name.
      GRAPEVINE_NETWORK_OUTSIDEADDRESSES: /dns/${GRAPEVINE_JOIN_HOST:-}/tcp/${GRAPEVINE_JOIN_PORT:-4001}
