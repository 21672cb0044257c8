# What this feature adds to the profile "local".
grapevine:
  web-scrape:
    # The pages of this peer itself, and nothing else that listens on this machine.
    allowed-networks: 127.0.0.1/32:${server.port}
