# One requester, with the web UI and the API at http://127.0.0.1:8080, and two workers.
# Start:        docker compose up --build --wait
# The API key:  docker compose exec -T requester cat data/access.key
# More workers: docker compose up --scale worker=4 --wait
# Variables: GRAPEVINE_IMAGE is the image to build and run. JDK_IMAGE and JRE_IMAGE are the base images of the build.
# GRAPEVINE_JOIN_HOST is the name or address at which invited machines reach this one. It opens GRAPEVINE_JOIN_PORT, by default 4001.
name: grapevine

x-peer: &peer
  image: ${GRAPEVINE_IMAGE:-grapevine:latest}
  restart: unless-stopped
  # Longer than grapevine.jobs.drain-limit, which is how long running jobs get to finish.
  stop_grace_period: 30s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 1g
  # By default, Docker keeps a container's whole log.
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "5"}
  healthcheck:
    # A peer is ready once it is connected to another peer, or has been trying for 15 s.
    test: [CMD, /grapevine/probe, /actuator/health/readiness]
    interval: 5s
    timeout: 10s
    retries: 36
  networks:
    default:
      # One name that resolves to every container, so no single peer has to be up.
      aliases: [peers]

x-environment: &environment
  # Listen on all of the container's interfaces. "ports" controls external access.
  SERVER_ADDRESS: 0.0.0.0
  # The host names that other containers use to reach a peer. Its own host name is always allowed.
  GRAPEVINE_REST_ALLOWEDHOSTS: requester,worker,peers
  GRAPEVINE_NETWORK_BOOTSTRAP: /dns4/peers/tcp/4001
  GRAPEVINE_NETWORK_MDNS: "false"
  # The first container generates the private network's secret, and the others read it.
  GRAPEVINE_NETWORK_SECRETFILE: /grapevine/network/secret

services:
  requester:
    <<: *peer
    extends:
      file: src/docker/join.yml
      service: requester${GRAPEVINE_JOIN_HOST:+-with-join-port}
    # The workers use the same image, so only this service builds it.
    build:
      context: .
      args:
        JAR: ${GRAPEVINE_JAR:-from-source}
        JDK_IMAGE: ${JDK_IMAGE:-eclipse-temurin:25-jdk@sha256:dcf835e52330939b6c9f90ecab8aafcbcaa8fbf48423db44de884cf978c10144}
        JRE_IMAGE: ${JRE_IMAGE:-eclipse-temurin:25-jre@sha256:15090d159279e5c158473eccb48cd87f57b3e3a47511a797eb5a7a7ea6f86b0f}
    hostname: requester
    environment:
      <<: *environment
      GRAPEVINE_ROLES: requester
    # Bind to loopback only, because plain HTTP shows the key to the network.
    ports: ["127.0.0.1:${GRAPEVINE_HTTP_PORT:-8080}:8080"]
    volumes: [requester:/grapevine/data, network:/grapevine/network]
  worker:
    <<: *peer
    scale: 2
    environment:
      <<: *environment
      GRAPEVINE_ROLES: worker
      # These workers also offer web-scrape and inference. The latter needs a model server in GRAPEVINE_INFERENCE_SERVERS.
      GRAPEVINE_SCRAPER_ENABLED: "true"
      GRAPEVINE_LLM_ENABLED: "true"
    # No named volume for data/, because all workers would share it and therefore have the same identity.
    volumes: [network:/grapevine/network]

# `docker compose down` keeps the secret and the jobs of the requester. `docker compose down --volumes` deletes them.
volumes:
  requester:
  network:
