# Workers that join the peers of another release. Also enables the options that the other files do not cover.
requester:
  replicas: 0
bootstrap: [/dns/api-grapevine-peers.default.svc/tcp/4001]
image:
  tag: "20260101"
commonLabels:
  release: jobs
imagePullSecrets:
  - name: registry
configuration:
  logging:
    level:
      io.grapevine: DEBUG
ingress:
  hosts: [grapevine.example.org]
  path: /work
  className: traefik
  tlsSecret: certificate
podSecurityContext:
  runAsUser: null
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
podDefaults:
  extraEnv:
    - name: JAVA_TOOL_OPTIONS
      value: -Xss512k
  podSpec:
    priorityClassName: batch
  container:
    lifecycle:
      postStart:
        exec:
          command: [/bin/true]
  podAnnotations:
    example.org/team: search
  nodeSelector:
    kubernetes.io/os: linux
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: DoNotSchedule
