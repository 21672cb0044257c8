# A network of four peers in one process, for trying things out: this one asks, three others work.
spring:
  config:
    # The settings of a built-in work type are unknown in a build without it, so each brings its own.
    import:
      - optional:classpath:io/grapevine/llm/local.yaml
      - optional:classpath:io/grapevine/scraper/local.yaml
grapevine:
  roles: requester
  access:
    open: true
    key-file: data/local/access.key
  # Every local user is its administrator, so it must not have the keys and jobs of a real peer in data/.
  identity:
    key-file: data/local/peer.key
  storage:
    url: jdbc:sqlite:data/local/grapevine.db
  callbacks:
    allowed-networks: 127.0.0.0/8, ::1/128
  local:
    workers: 3
  network:
    listen: /ip4/127.0.0.1/tcp/0
    mdns: false
  http:
    endpoints:
      http: http://127.0.0.1:9000/
