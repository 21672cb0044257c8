spring:
  application:
    name: shop

grapevine:
  network:
    # This peer stays on its machine. The guide says how it joins others.
    listen: /ip4/127.0.0.1/tcp/0
    mdns: false
