# Workers that join the peers of another release, with every option switched on.
autoscaling:
  enabled: true
image:
  tag: 20260101
imagePullSecrets:
  - name: registry
peer:
  roles: [worker]
  processors: 8
  workTypes: [echo, web-scrape]
  allowedRequesters: [12D3KooWLmmokPKAd8NvfpZHEaHcUucRFRaFwRrcQUz5DnRnkJiJ]
  bootstrap: [/dns/api-grapevine-peers.default.svc/tcp/4001]
configuration:
  logging:
    level:
      io.grapevine: DEBUG
extraEnv:
  - name: JAVA_TOOL_OPTIONS
    value: -Xss512k
persistence:
  storageClassName: fast
  retention:
    whenScaled: Delete
ingress:
  hosts: [grapevine.example.org]
  className: traefik
  tlsSecret: certificate
priorityClassName: batch
podSecurityContext:
  runAsUser: null
lifecycle:
  postStart:
    exec:
      command: [/bin/true]
serviceMonitor:
  enabled: true
  labels:
    release: prometheus
prometheusRule:
  enabled: true
  labels:
    release: prometheus
  disabledAlerts: [GrapevinePeerAlone]
grafanaDashboard:
  enabled: true
  annotations:
    grafana_folder: Jobs
networkPolicy:
  enabled: true
  peersFrom:
    - podSelector:
        matchLabels:
          app.kubernetes.io/instance: api
  httpFrom:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
podAnnotations:
  example.org/team: search
nodeSelector:
  kubernetes.io/os: linux
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: DoNotSchedule
