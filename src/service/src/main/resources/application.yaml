spring:
  application:
    name: grapevine
  main:
    banner-mode: "off"
  threads:
    virtual:
      enabled: true
  lifecycle:
    # This does not limit the peer's drain, which is bounded by grapevine.jobs.drain-limit.
    timeout-per-shutdown-phase: 25s
  mvc:
    problemdetails:
      # Problem responses are created in io.grapevine.rest.problem.
      enabled: false
    formcontent:
      filter:
        enabled: false
  security:
    filter:
      # Skip internal dispatches (async, error), because the original request was already authorized.
      dispatcher-types: request
  servlet:
    multipart:
      # Forms are streamed by io.grapevine.work.http.FormReader, so the container must not parse them.
      enabled: false
  web:
    error:
      whitelabel:
        enabled: false
    resources:
      cache:
        # All files in a reproducible build have the same timestamp, so Last-Modified cannot detect a new version.
        use-last-modified: false

logging:
  # The application name would be the same on every line.
  include-application-name: false
  level:
    # io.grapevine.service.ReadyMessage already logs the service's address.
    org.apache.catalina.core: warn
    org.springframework.boot.tomcat: warn
    org.springframework.boot.web.context.servlet: warn
    org.springframework.boot.actuate.endpoint.web: warn
    # JmDNS logs a stack trace when it cannot send its goodbye packet from an address that no longer exists.
    javax.jmdns: error
    # io.grapevine.storage already logs database problems.
    com.zaxxer.hikari: error
    org.sqlite: off
    # StartupFailureAnalyzer already explains why startup failed.
    org.springframework.boot.web.server.servlet.context: error
    org.hibernate.validator: error
    org.springframework.boot.autoconfigure.logging.ConditionEvaluationReportLogger: warn
    # OpenTelemetry logs a message about a duplicate shutdown on every stop.
    io.opentelemetry: warn
    # Many sites have unknown lines in their robots.txt.
    crawlercommons: error
    # Client errors are reported to the client and need not be logged.
    org.apache.coyote.http11: warn
    org.apache.tomcat.util.http: warn
    org.springframework.web.servlet.mvc.support: error
    org.springframework.web.servlet.PageNotFound: error
    org.springframework.web.servlet.DispatcherServlet: warn

server:
  # To accept connections from other machines, set this to an external address, or to 0.0.0.0 for all interfaces.
  address: 127.0.0.1
  port: 8080
  shutdown: graceful
  # A single sign-on proxy forwards its session cookies together with the token, and both grow with the user's groups.
  max-http-request-header-size: 32KB
  tomcat:
    # There are no HTTP sessions to expire, so an idle peer need not wake up often.
    background-processor-delay: 5m
    # Behind a proxy, the external scheme and host are not reliably known.
    use-relative-redirects: true
    # If the backlog overflows, TCP retries the connection after a second, so jobs submitted later would overtake it.
    accept-count: 1024
    # Discard up to this much of a rejected request body, so that the client receives the error instead of a connection reset.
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
      # If the API is open, every client has this role.
      show-details: when-authorized
      show-components: when-authorized
      roles: metrics
      group:
        liveness:
          include: livenessState, loop
        # The store is excluded, because all peers that share a database would become unready together. They return 503 with
        # Retry-After instead.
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
    # Show x-extensible-enum, which lists the enum values in responses.
    show-extensions: true
    # Examples run against this peer; nothing is sent to an outside validator.
    validator-url: none
