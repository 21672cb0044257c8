spring:
  application:
    name: studio
  main:
    keep-alive: true
grapevine:
  mapper: jobMapper
