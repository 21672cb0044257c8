# Settings that this module adds to the "local" profile.
grapevine:
  scraper:
    enabled: true
  web-scrape:
    # Allow this peer's own pages, but no other port on this machine.
    allowed-networks: 127.0.0.1/32:${server.port}
