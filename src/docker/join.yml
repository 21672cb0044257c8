# The requester of docker-compose.yml extends one of these services, because Compose has no other way to make a port optional.
services:
  requester: {}
  requester-with-join-port:
    # Only libp2p, which admits no machine without an invitation. The HTTP API stays on loopback.
    ports: ["${GRAPEVINE_JOIN_PORT:-4001}:4001"]
    environment:
      # The resolver also takes an IP address in place of a name.
      GRAPEVINE_NETWORK_OUTSIDEADDRESSES: /dns/${GRAPEVINE_JOIN_HOST:-}/tcp/${GRAPEVINE_JOIN_PORT:-4001}
