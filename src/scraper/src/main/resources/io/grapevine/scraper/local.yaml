# What this module adds to the profile "local".
grapevine:
  scraper:
    enabled: true
  web-scrape:
    # The pages of this peer itself, and nothing else that listens on this machine.
    allowed-networks: 127.0.0.1/32:${server.port}
