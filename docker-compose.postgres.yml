# Adds a PostgreSQL and a second requester, at port 8081. Each requester answers for all jobs,
# and continues those of the other if that one stops. The workers do not use the database.
# Start: POSTGRES_PASSWORD=… docker compose -f docker-compose.yml -f docker-compose.postgres.yml up --build --wait
# The API key of both: docker compose exec -T requester cat access/access.key
x-environment: &environment
  GRAPEVINE_STORAGE_URL: jdbc:postgresql://postgres:5432/grapevine
  GRAPEVINE_STORAGE_USER: grapevine
  GRAPEVINE_STORAGE_PASSWORD: ${POSTGRES_PASSWORD:?a password for the database}

services:
  postgres:
    image: ${POSTGRES_IMAGE:-postgres:17@sha256:f4c66b820c6f974249089d3d16d86a3698eae11e8746eb6644b2271031e91232}
    restart: unless-stopped
    logging:
      driver: json-file
      options: {max-size: 10m, max-file: "5"}
    environment:
      POSTGRES_DB: grapevine
      POSTGRES_USER: grapevine
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?a password for the database}
    healthcheck:
      test: [CMD, pg_isready, --username=grapevine, --dbname=grapevine]
      interval: 2s
      timeout: 5s
      retries: 30
    volumes: [postgres:/var/lib/postgresql/data]
  requester:
    environment:
      <<: *environment
      # Both requesters accept this key, and derive the secret of webhooks from it. It has all rights, so it is in a volume that
      # the workers lack.
      GRAPEVINE_ACCESS_KEYFILE: /grapevine/access/access.key
    depends_on:
      postgres: {condition: service_healthy}
    volumes: [access:/grapevine/access]
  requester-2:
    extends: {file: docker-compose.yml, service: requester}
    build: !reset null
    hostname: requester-2
    environment:
      <<: *environment
      # Read the key that the first requester has generated. The two cannot share the setting for the key file, because the
      # command line finds its peer through that file's directory.
      SPRING_CONFIG_IMPORT: configtree:/grapevine/access/
      GRAPEVINE_ACCESS_KEYS_ADMIN_KEY: $${access.key}
      GRAPEVINE_ACCESS_KEYS_ADMIN_RIGHT: admin
    depends_on:
      requester: {condition: service_healthy}
    ports: !override ["127.0.0.1:${GRAPEVINE_HTTP_PORT_2:-8081}:8080"]
    volumes: !override [requester-2:/grapevine/data, network:/grapevine/network, "access:/grapevine/access:ro"]

volumes:
  access:
  postgres:
  requester-2:
