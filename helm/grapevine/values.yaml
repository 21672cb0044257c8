# A release consists of requesters, which accept and store jobs, and pools of workers, which run them.
# docs/guides/kubernetes.md says when one requester is enough, and when to use PostgreSQL.

image:
  # Required, because no image is published. docs/guides/kubernetes.md explains how to build and push one.
  repository: ""
  # A string, so quote a tag such as "2.0". Default: the chart's appVersion.
  tag: ""
  # A digest such as sha256:…, which pins the image regardless of its tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""
# Labels for all objects and pods. They are not added to selectors or volume claims, so an upgrade can change them.
commonLabels: {}

# The peers that serve the HTTP API. Any value of podDefaults can be set here, too.
requester:
  # More than one needs storage.url. With two or more, an upgrade has no outage.
  # Set 0 for a workers-only release, which joins another release through the bootstrap value.
  replicas: 1
  resources: {}
  nodeSelector: {}
  # The volume stores the requester's identity, and also its jobs unless storage.url is set.
  # Without storage.url and storage.bucket, the disk quotas scale with its size, unless you set them in configuration or extraEnv.
  # A large payload needs free space of twice its size.
  persistence:
    enabled: true
    size: 4Gi
    # null: the cluster's default storage class.
    storageClassName: null
    accessModes: [ReadWriteOnce]
    # Whether to Retain or Delete a volume when the release is uninstalled, and when its pod is removed by scaling down.
    retention:
      whenDeleted: Retain
      whenScaled: Retain
  # With storage.url, a requester delays its shutdown by this many seconds, while clients move to other replicas.
  # Increase it if your load balancer needs longer.
  stopDelaySeconds: 5

# The job store. Without a url, the single requester uses an SQLite file on its volume. Workers never use the database.
storage:
  # jdbc:postgresql://HOST:5432/DATABASE. If a requester stops, the others take over its jobs.
  url: ""
  # Name of a secret with the user and the password of that database.
  existingSecret: ""
  userKey: username
  passwordKey: password
  # s3://BUCKET/PREFIX or https://HOST/BUCKET/PREFIX, where the requesters keep the files of jobs.
  # They get its credentials from requester.extraEnvFrom or requester.serviceAccountName. Workers need none.
  bucket: ""

# Worker pools by name. Each pool inherits from poolDefaults and podDefaults, and can override their values.
# To remove the pool named "default", set it to null.
workers:
  default:
    replicas: 2
    scraper: true
    models: true
  # scrapers:
  #   replicas: 5
  #   workTypes: [web-scrape]

poolDefaults:
  # May be 0. Jobs then wait at their requester until a worker is available or they time out.
  replicas: 1
  # Your own image with its tag, which runs "grapevine work" or an application with the starter. Empty: Grapevine's image.
  image: ""
  # The work types that the pool offers. Empty: echo, any that you configure, and any enabled by scraper and models.
  workTypes: []
  # Number of processors that each worker uses for jobs. 0: all that are available to the container.
  processors: 0
  # Whether the workers offer the work type web-scrape.
  scraper: false
  # Whether the workers offer the work type inference. A model server in a sidecar is detected automatically.
  models: false
  # A HorizontalPodAutoscaler, which overrides replicas. The other fields are copied to its spec.
  autoscaling:
    enabled: false
    minReplicas: 1
    maxReplicas: 10
    metrics:
      - type: Resource
        resource:
          name: cpu
          target: {type: AverageValue, averageValue: 750m}
    # With a prometheusUrl, KEDA scales the pool on its waiting and running jobs instead of metrics, and minReplicas may be 0.
    # That Prometheus must scrape the peers with the labels that serviceMonitor gives them.
    keda:
      prometheusUrl: ""
      # Target number of jobs or batch items per worker.
      jobsPerReplica: 10

# Settings of all peers as YAML, see docs/reference/settings.md. The requester and each pool can have their own
# configuration, which is merged over this one. A change restarts the affected pods.
# If the chart has a dedicated value for a setting, such as models or storage.url, use that value instead.
configuration: {}
#   grapevine:
#     jobs:
#       max-active: 2000

# Defaults for all pods. The requester and each pool can override them: maps are merged, and lists are replaced.
podDefaults:
  # The heap is 55 % of the limit, and the JVM needs up to 330 MB outside the heap, so the limit must be at least 768Mi.
  resources:
    requests:
      cpu: 250m
      memory: 1Gi
    limits:
      memory: 1Gi
  # Additional environment variables for the container. Use JAVA_TOOL_OPTIONS for JVM options.
  extraEnv: []
  # Secrets and ConfigMaps whose entries become environment variables, such as [{secretRef: {name: tokens}}].
  extraEnvFrom: []
  # Containers that run alongside each peer, such as a model server or an HTTP endpoint. The peer calls them at 127.0.0.1.
  # They start before the peer and stop after it, so running jobs can finish.
  sidecars: []
  # Containers that run to completion before the sidecars and the peer start.
  initContainers: []
  # Additional pod volumes, and their mounts in the peer's container.
  extraVolumes: []
  extraVolumeMounts: []
  # How long running jobs get to finish when their pod stops. Sets grapevine.jobs.drain-limit and the pod's grace period.
  # null: 20 as in "grapevine serve", and for a pool with its own image 600 as in "grapevine work".
  drainLimitSeconds: null
  podDisruptionBudget:
    enabled: true
    maxUnavailable: 1
  # An existing service account. Empty: the one that serviceAccount describes.
  serviceAccountName: ""
  runtimeClassName: ""
  podAnnotations: {}
  podLabels: {}
  nodeSelector: {}
  tolerations: []
  # A constraint without a labelSelector selects the requesters, or the workers of the same pool.
  topologySpreadConstraints:
    - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway}
  # Any other fields of the pod's spec, such as affinity, and of the peer's container, such as lifecycle. They are merged last.
  # Lists replace the chart's lists, so use the values above to add containers, volumes, mounts and variables.
  podSpec: {}
  container: {}

# Addresses of peers of another release to join, such as /dns4/OTHER-grapevine-peers.NAMESPACE.svc/tcp/4001.
bootstrap: []

# Name of a secret with three keys:
#   access-key      full access over HTTP
#   metrics-key     meters only, for Prometheus
#   network-secret  at least 32 random characters, which give a peer full rights; must match across joined releases
# Empty: the chart generates the secret once, and retains it when the release is uninstalled.
# Tools that only render the chart, such as Argo CD, require this value. Otherwise they generate new keys on every render.
existingSecret: ""

# The HTTP API of the requesters. Health checks and meters are at port 8081 of the headless service, inside the cluster only.
service:
  type: ClusterIP
  port: 8080
  annotations: {}

# The libp2p port of the requesters, for invited machines outside of the cluster.
# The network policy then opens this port to all addresses, because a Service hides the client's IP address.
joinService:
  enabled: false
  # The name or IP address at which those machines reach this service. Without it, "grapevine invite" is refused.
  host: ""
  # LoadBalancer (port 4001) or NodePort.
  type: LoadBalancer
  # Required for a NodePort with a host. null: the cluster chooses one.
  nodePort: null
  # Address ranges that the load balancer admits. Empty: all.
  loadBalancerSourceRanges: []
  annotations: {}

ingress:
  # Names such as grapevine.example.org. Empty: no ingress. With a proxy of your own, put its names into
  # grapevine.rest.allowed-hosts in configuration, or its requests are refused.
  hosts: []
  # Such as /work. The requesters serve the API and the web UI below this path, also to clients inside the cluster.
  path: /
  className: ""
  # Name of a secret with the certificate for these names.
  tlsSecret: ""
  annotations: {}

# The JVM starts slowly on a quarter of a core, and a peer waits up to ten minutes for its database.
startupProbe:
  initialDelaySeconds: 3
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 330
livenessProbe:
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 3

# During an upgrade, wait this long after a pod is ready before replacing the next one, so that load balancers can discover it.
minReadySeconds: 5

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

# The alerts in monitoring/alerts.yaml, for the Prometheus Operator. They cover all releases, so enable them in one.
prometheusRule:
  enabled: false
  labels: {}
  # Names of alerts to disable, such as GrapevinePeerAlone if all pools can scale to zero.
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

# Set a field to null to remove it, for example if the cluster assigns user ids itself.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  # "Always" would make the peer's key file group-readable on each start, and the peer rejects such a file.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
