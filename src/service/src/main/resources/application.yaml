spring:
  application:
    name: grapevine
  main:
    banner-mode: "off"
  threads:
    virtual:
      enabled: true
  lifecycle:
    # This does not cut the drain of the peer short, which grapevine.jobs.drain-limit bounds.
    timeout-per-shutdown-phase: 25s
  mvc:
    problemdetails:
      # Problems are made in io.grapevine.rest.problem.
      enabled: false
    formcontent:
      filter:
        enabled: false
  security:
    filter:
      # What the container dispatches by itself was let in before.
      dispatcher-types: request
  servlet:
    multipart:
      # No call takes a form; parsing one could only fail.
      enabled: false
  web:
    error:
      whitelabel:
        enabled: false
    resources:
      cache:
        # All files of a reproducible build have the same date, so it does not tell an old one from a new one.
        use-last-modified: false

logging:
  # There is one application in this log.
  include-application-name: false
  level:
    # io.grapevine.service.ReadyMessage says where the service is.
    org.apache.catalina.core: warn
    org.springframework.boot.tomcat: warn
    org.springframework.boot.web.context.servlet: warn
    org.springframework.boot.actuate.endpoint.web: warn
    # It warns, with a stack trace, when its goodbye cannot leave from an address that is gone.
    javax.jmdns: error
    # What the store has to say of itself is said by io.grapevine.storage.
    com.zaxxer.hikari: error
    org.sqlite: off
    # Why a start failed is said at its end, in a sentence.
    org.springframework.boot.web.server.servlet.context: error
    org.hibernate.validator: error
    org.springframework.boot.autoconfigure.logging.ConditionEvaluationReportLogger: warn
    # Says at each stop that it stops twice.
    io.opentelemetry: warn
    # Many sites have unknown lines in their robots.txt.
    crawlercommons: error
    # A client's mistake is answered to the client.
    org.apache.coyote.http11: warn
    org.apache.tomcat.util.http: warn
    org.springframework.web.servlet.mvc.support: error
    org.springframework.web.servlet.PageNotFound: error
    org.springframework.web.servlet.DispatcherServlet: warn

server:
  # Other machines reach this peer only if this is set to one of its other addresses, or to 0.0.0.0 for all.
  address: 127.0.0.1
  port: 8080
  shutdown: graceful
  tomcat:
    # There are no sessions to expire, so an idle peer need not wake for them.
    background-processor-delay: 5m
    # Behind a proxy neither the scheme nor the host is known for certain.
    use-relative-redirects: true
    # A connection beyond this backlog is tried again after a second, and later jobs overtake its job.
    accept-count: 1024
    # A refused body is read and dropped up to this size, so that its client sees the answer instead of a broken connection.
    max-swallow-size: 64MB

management:
  endpoints:
    web:
      exposure:
        include: health, info, metrics, prometheus, sbom
  endpoint:
    health:
      probes:
        enabled: true
      # Where no key is needed every client may read.
      show-details: when-authorized
      show-components: when-authorized
      roles: metrics
      group:
        liveness:
          include: livenessState, loop
        # Without the store: peers that share a database lose it together, and answer with 503 and Retry-After then.
        readiness:
          include: readinessState, network

springdoc:
  api-docs:
    # The contract is written by hand, and io.grapevine.rest.ContractController serves it.
    enabled: false
  swagger-ui:
    path: /swagger-ui.html
    enabled: true
    urls:
      - {name: API, url: /v3/api-docs}
      - {name: Work types, url: /v3/api-docs/work-types}
    urls-primary-name: API
    display-request-duration: true
    try-it-out-enabled: true
    # The values of the enums in answers are listed as x-extensible-enum.
    show-extensions: true
    # Examples run against this peer; nothing is sent to an outside validator.
    validator-url: none
