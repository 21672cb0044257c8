# A demo network of four peers in one process: one requester and three workers.
spring:
  config:
    # Each built-in work type provides its own file, because a build without it would reject its settings as unknown.
    import:
      - optional:classpath:io/grapevine/llm/local.yaml
      - optional:classpath:io/grapevine/scraper/local.yaml
grapevine:
  roles: requester
  access:
    open: true
    key-file: data/local/access.key
  # Every local user has admin rights on this peer, so keep its keys and jobs apart from those of a real peer in data/.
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
