# Number of peers. A single peer is ready by itself. With several, a peer is ready when it is connected with another one.
replicaCount: 3

image:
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
  # Whether a peer is ready without a connection. null: only with one replica and no bootstrap.
  alone: null

# Settings of the service as YAML, see docs/operate/configuration.md. A change restarts the peers.
configuration: {}
#   grapevine:
#     worker:
#       only-when-idle: true

# Further environment variables of the container. JAVA_TOOL_OPTIONS has options of the JVM.
extraEnv: []

# Containers beside each peer, such as a model server or a worker in Python. The peer calls them at 127.0.0.1.
extraContainers: []
#   - name: word-count
#     image: registry.example.org/word-count:1.0
# with configuration:
#   grapevine:
#     http:
#       endpoints:
#         word-count:
#           url: http://127.0.0.1:9000/
# Further volumes of the pod, and their mounts in the container of the peer.
extraVolumes: []
extraVolumeMounts: []

# A volume for the key and the jobs of each peer. grapevine.storage.kept-size-max limits the size of the jobs.
# Without it, a restarted peer has a new identity and has lost its jobs.
persistence:
  enabled: true
  size: 4Gi
  # null: the default class of the cluster.
  storageClassName: null
  accessModes: [ReadWriteOnce]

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

# The HTTP API. With an ingress, set its host as grapevine.rest.allowed-hosts in configuration, or its requests are refused.
service:
  type: ClusterIP
  port: 8080
  annotations: {}

resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 512Mi

# Java starts slowly on a quarter of a core, so it has 60 x 2 s.
startupProbe:
  initialDelaySeconds: 3
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 60
livenessProbe:
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 3

# Time for running jobs to end. Longer than grapevine.jobs.drain-limit.
terminationGracePeriodSeconds: 45

podDisruptionBudget:
  # Applies only with more than one replica.
  enabled: true
  maxUnavailable: 1

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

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

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
