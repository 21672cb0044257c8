# Number of peers. null: three at the installation, and upgrades keep the number that runs, so kubectl scale works.
replicaCount: null

# A HorizontalPodAutoscaler; the fields are those of its spec. It replaces replicaCount.
autoscaling:
  enabled: false
  minReplicas: 2
  maxReplicas: 10
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: AverageValue, averageValue: 750m}

image:
  # No registry has the image. docs/operate/kubernetes.md says how to build and push it.
  repository: grapevine
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""

peer:
  # What the peers do: requester (accept jobs over HTTP), worker, or both.
  roles: [requester, worker]
  # Processors of one worker for jobs. null: all that the container may use.
  processors: null
  # Work types that the workers do. Empty: all that they know.
  workTypes: []
  # Peer ids, or client@id, that may send work to these workers. Empty: all.
  allowedRequesters: []
  # Addresses of peers of another release to join, such as /dns4/OTHER-grapevine-peers.NAMESPACE.svc/tcp/4001.
  bootstrap: []
  # Ids of the peers that may run commands in these pods, such as that of a laptop. Empty: only `grapevine lend` decides.
  lendTo: []

# Settings of the service as YAML, see docs/operate/configuration.md. A change restarts the peers.
configuration: {}
#   grapevine:
#     worker:
#       only-when-idle: true

# Further environment variables of the container. JAVA_TOOL_OPTIONS has options of the JVM.
extraEnv: []

# Containers beside each peer, such as a model server or a worker in Python. The peer calls them at 127.0.0.1.
# They start before the peer and stop after it, so running jobs can end.
sidecars: []
#   - name: word-count
#     image: registry.example.org/word-count:1.0
# with configuration:
#   grapevine:
#     http:
#       endpoints:
#         word-count:
#           url: http://127.0.0.1:9000/
# Containers that run to their end before the sidecars and the peer start.
initContainers: []
# Further volumes of the pod, and their mounts in the container of the peer.
extraVolumes: []
extraVolumeMounts: []

# A volume for the key and the jobs of each peer. grapevine.storage.kept-size-max limits the size of the jobs.
# A tenth of it caches large payloads, and each needs free space of twice its size.
# Without it, a restarted peer has a new identity and has lost its jobs.
persistence:
  enabled: true
  size: 4Gi
  # null: the default class of the cluster.
  storageClassName: null
  accessModes: [ReadWriteOnce]
  # Retain or Delete: what becomes of a volume when the release is uninstalled, and when its pod is scaled away.
  retention:
    whenDeleted: Retain
    whenScaled: Retain

# The store of jobs. Without a url, each peer has an SQLite file on its own volume.
storage:
  # One database for all peers: jdbc:postgresql://HOST:5432/DATABASE. If a requester stops, the others take over its jobs.
  url: ""
  # Name of a secret with the user and the password of that database.
  existingSecret: ""
  userKey: username
  passwordKey: password

# Name of a secret with three keys:
#   access-key   full access over HTTP
#   metrics-key  meters only, for Prometheus
#   swarm.key    the private network of the peers, in libp2p's format; the same for releases that work together
# Empty: the chart makes the secret. Tools that only render the chart, such as Argo CD, need a name here, or they make new keys each time.
existingSecret: ""

# The HTTP API. Health checks and meters are at port 8081 of the headless service, inside the cluster only.
service:
  type: ClusterIP
  port: 8080
  annotations: {}

# The libp2p port, for machines outside of the cluster. They need the swarm.key of the secret.
# The network policy then lets all addresses reach this port, because a service hides the address of its client.
joinService:
  enabled: false
  # LoadBalancer (port 4001) or NodePort.
  type: LoadBalancer
  # null: the cluster chooses one.
  nodePort: null
  # Address ranges that the load balancer admits. Empty: all.
  loadBalancerSourceRanges: []
  annotations: {}

ingress:
  # Names such as grapevine.example.org. Empty: no ingress. With a proxy of your own, put its names into
  # grapevine.rest.allowed-hosts in configuration, or its requests are refused.
  hosts: []
  className: ""
  # Name of a secret with the certificate for these names.
  tlsSecret: ""
  annotations: {}

# The heap is 60 % of the limit, and the rest of Java needs up to 300 MB. So the limit must be at least 768Mi.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi

# Java starts slowly on a quarter of a core, so it has 150 x 2 s.
startupProbe:
  initialDelaySeconds: 3
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 150
livenessProbe:
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 3

# An upgrade stops the next pod when the last one has been ready for this time, so load balancers know it by then.
minReadySeconds: 5
# A stopping pod still accepts jobs for this time, while the service and its clients move to the others.
# Raise it for a load balancer that needs longer.
stopDelaySeconds: 5
# Room for stopDelaySeconds, grapevine.jobs.drain-limit and two minutes to hand a full queue over. Most stops take 10 to 20 s.
terminationGracePeriodSeconds: 180
# Hooks of the peer's container. Stopping needs none.
lifecycle: {}

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

# The alerts in monitoring/alerts.yaml, for the Prometheus Operator. They cover all releases, so enable them in one.
prometheusRule:
  enabled: false
  labels: {}
  # Names of alerts to leave out, such as GrapevinePeerAlone with a single replica.
  disabledAlerts: []

# The dashboard in monitoring/dashboard.json, as a ConfigMap with the label that Grafana's sidecar looks for.
grafanaDashboard:
  enabled: false
  labels:
    grafana_dashboard: "1"
  annotations: {}

networkPolicy:
  enabled: true
  # Who may connect with the peers, besides the peers of this release: entries of a NetworkPolicy's "from".
  peersFrom: []
  # Who may reach the HTTP API and the metrics. Empty: all. Clients need a key, too.
  httpFrom: []

serviceAccount:
  create: true
  name: ""
  annotations: {}

# null removes a field, for a cluster that assigns users itself.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  # "Always" would make the key readable for the group at each start, and a peer refuses such a key.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

priorityClassName: ""
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
# A constraint without a labelSelector selects the peers of this release.
topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway}
