# A release has requesters, which accept and keep jobs, and pools of workers, which do them.
# docs/guides/kubernetes.md says when one requester is enough, and when to use PostgreSQL.

image:
  # Required, since no registry has the image. docs/guides/kubernetes.md says how to build and push it.
  repository: ""
  # A string, so quote a tag such as "2.0". Default: the chart's appVersion.
  tag: ""
  # Such as sha256:…, which pins the image whatever its tag is.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""
# Labels of all objects and pods. They stay out of selectors and volume claims, so an upgrade can change them.
commonLabels: {}

# The peers that serve the HTTP API. Any value of podDefaults can be set here, too.
requester:
  # More than one needs storage.url. With two or more, an upgrade has no outage.
  # 0 makes a release of workers only, which join another release by bootstrap.
  replicas: 1
  resources: {}
  nodeSelector: {}
  # The volume has the identity of the requester, and without storage.url its jobs.
  # Without storage.url and storage.bucket, the quotas for jobs follow its size, unless you set them in configuration or extraEnv.
  # A large payload needs free space of twice its size.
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
  # With storage.url, a requester delays its stop by this time, while its clients move to the others.
  # Raise it for a load balancer that needs longer.
  stopDelaySeconds: 5

# The store of jobs. Without a url, the one requester has an SQLite file on its volume. Workers never use the database.
storage:
  # jdbc:postgresql://HOST:5432/DATABASE. If a requester stops, the others continue its jobs.
  url: ""
  # Name of a secret with the user and the password of that database.
  existingSecret: ""
  userKey: username
  passwordKey: password
  # s3://BUCKET/PREFIX or https://HOST/BUCKET/PREFIX, where the requesters keep the files of jobs.
  # They get its credentials from requester.extraEnvFrom or requester.serviceAccountName. Workers need none.
  bucket: ""

# Pools of workers by name. A pool has the values of poolDefaults and podDefaults, unless it sets them itself.
# To remove the pool default, set it to null.
workers:
  default:
    replicas: 2
    scraper: true
    models: true
  # scrapers:
  #   replicas: 5
  #   workTypes: [web-scrape]

poolDefaults:
  # It may be 0. Jobs then wait at their requester until a worker comes or their timeout is over.
  replicas: 1
  # Your own image with its tag, which runs "grapevine work" or an application with the starter. Empty: Grapevine's image.
  image: ""
  # The work types that the pool does. Empty: echo, those that you configure, and those that scraper and models turn on.
  workTypes: []
  # Processors of one worker for jobs. 0: all that the container may use.
  processors: 0
  # Whether the workers offer the work type web-scrape.
  scraper: false
  # Whether the workers offer the work type inference. They find a model server that runs as a sidecar by themselves.
  models: false
  # A HorizontalPodAutoscaler, which replaces replicas. The other fields are those of its spec.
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
      # The pool gets one worker for so many jobs or items of batches.
      jobsPerReplica: 10

# Settings of all peers as YAML, see docs/reference/settings.md. The requester and each pool can have a configuration
# of their own, which is merged over this one. A change restarts the pods that it concerns.
# Where the chart has a value for a setting, such as models or storage.url, use that value.
configuration: {}
#   grapevine:
#     jobs:
#       max-active: 2000

# Values of all pods. The requester and each pool can override them: maps are merged, and lists are replaced.
podDefaults:
  # The heap is 55 % of the limit, and the rest of Java needs up to 330 MB. So the limit must be at least 768Mi.
  resources:
    requests:
      cpu: 250m
      memory: 1Gi
    limits:
      memory: 1Gi
  # Further environment variables of the container. JAVA_TOOL_OPTIONS has options of the JVM.
  extraEnv: []
  # Secrets and ConfigMaps whose entries become environment variables, such as [{secretRef: {name: tokens}}].
  extraEnvFrom: []
  # Containers beside each peer, such as a model server or an HTTP endpoint. The peer calls them at 127.0.0.1.
  # They start before the peer and stop after it, so running jobs can end.
  sidecars: []
  # Containers that run to their end before the sidecars and the peer start.
  initContainers: []
  # Further volumes of the pod, and their mounts in the container of the peer.
  extraVolumes: []
  extraVolumeMounts: []
  # The time that running jobs get when their pod stops. It sets grapevine.jobs.drain-limit, and the pod's grace period follows it.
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
  # A list would replace that of the chart, so add containers, volumes, mounts and variables with the values above.
  podSpec: {}
  container: {}

# Addresses of peers of another release to join, such as /dns4/OTHER-grapevine-peers.NAMESPACE.svc/tcp/4001.
bootstrap: []

# Name of a secret with three keys:
#   access-key      full access over HTTP
#   metrics-key     meters only, for Prometheus
#   network-secret  at least 32 random characters, which admit a peer with all rights; the same for releases that work together
# Empty: the chart makes the secret once, and it stays when the release is uninstalled.
# Tools that only render the chart, such as Argo CD, need a name here, or they make new keys each time.
existingSecret: ""

# The HTTP API of the requesters. Health checks and meters are at port 8081 of the headless service, inside the cluster only.
service:
  type: ClusterIP
  port: 8080
  annotations: {}

# The libp2p port of the requesters, for invited machines outside of the cluster.
# The network policy then lets all addresses reach this port, because a service hides the address of its client.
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

# Java starts slowly on a quarter of a core, and a peer waits up to ten minutes for its database.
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

# An upgrade stops the next pod when the last one has been ready for this time, so load balancers know it by then.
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
  # Names of alerts to leave out, such as GrapevinePeerAlone if all pools may be at 0.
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
