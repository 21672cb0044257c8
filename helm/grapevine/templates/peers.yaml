{{- /* The Kubernetes objects for the requesters and for each worker pool. */ -}}
{{- $requester := include "grapevine.requester" . | fromYaml }}
{{- if and (gt (int $requester.replicas) 1) (not .Values.storage.url) }}
{{- fail "requester.replicas is above 1, but requesters cannot share SQLite. Set storage.url to a PostgreSQL database, or set requester.replicas=1. To run more jobs concurrently, add workers instead." }}
{{- end }}
{{- $running := dig "spec" dict (lookup "apps/v1" "StatefulSet" .Release.Namespace $requester.name | default dict) }}
{{- if and (gt (int $requester.replicas) 1) $running.replicas (not (contains "GRAPEVINE_STORAGE_URL" (toJson $running))) }}
{{- fail "The running requester uses SQLite, so clients would reach two different stores during this upgrade. Set storage.url with requester.replicas=1 first, and add replicas in a second upgrade. Jobs, results, schedules and queue settings are not copied into PostgreSQL." }}
{{- end }}
{{- range $group := prepend (include "grapevine.pools" . | fromYamlArray) $requester }}
{{- $autoscaled := dig "autoscaling" "enabled" false $group }}
{{- $pod := include "grapevine.pod" (list $ $group) }}
---
apiVersion: apps/v1
kind: {{ .kind }}
metadata:
  name: {{ .name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- toYaml .labels | nindent 4 }}
spec:
  {{- if not $autoscaled }}
  replicas: {{ int .replicas }}
  {{- end }}
  minReadySeconds: {{ $.Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- toYaml .selector | nindent 6 }}
  {{- if eq .kind "Deployment" }}
  # Keep a pod until its replacement is ready, unless it holds a device such as a GPU that the replacement may need.
  strategy:
    rollingUpdate:
      maxUnavailable: {{ if include "grapevine.needsDevice" (fromYaml $pod) }}1{{ else }}0{{ end }}
  {{- else }}
  serviceName: {{ include "grapevine.peersService" $ }}
  # No peer has to wait for another one. An upgrade still replaces one pod at a time.
  podManagementPolicy: Parallel
  {{- end }}
  {{- if .persistence.enabled }}
  persistentVolumeClaimRetentionPolicy:
    {{- toYaml .persistence.retention | nindent 4 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          {{- toYaml .selector | nindent 10 }}
      spec:
        accessModes:
          {{- toYaml .persistence.accessModes | nindent 10 }}
        {{- with .persistence.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .persistence.size }}
  {{- end }}
  template:
    {{- $pod | nindent 4 }}
{{- if .configuration }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- toYaml .labels | nindent 4 }}
data:
  application.yaml: |
    {{- toYaml .configuration | nindent 4 }}
{{- end }}
{{- if .podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- toYaml .labels | nindent 4 }}
spec:
  maxUnavailable: {{ .podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels:
      {{- toYaml .selector | nindent 6 }}
{{- end }}
{{- if and $autoscaled .autoscaling.keda.prometheusUrl }}
{{- if not $requester.replicas }}
{{- fail (printf "workers.%s.autoscaling.keda scales on the jobs that wait at the requesters of this release, but requester.replicas is 0. Move the pool into the release of the requesters." .pool) }}
{{- end }}
{{- $release := printf "namespace=%q,service=%q" $.Release.Namespace (include "grapevine.peersService" $) }}
{{- $types := .workTypes | default (list) | join "|" | replace "." "[.]" | default ".+" }}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  {{- /* KEDA names its autoscaler "keda-hpa-" and this name, and uses that as a label value, which has at most 63 characters. */}}
  name: {{ if le (len .name) 54 }}{{ .name }}{{ else }}{{ trunc 45 .name }}-{{ sha256sum .name | trunc 8 }}{{ end }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- toYaml .labels | nindent 4 }}
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: {{ .kind }}
    name: {{ .name }}
  minReplicaCount: {{ int .autoscaling.minReplicas }}
  maxReplicaCount: {{ int .autoscaling.maxReplicas }}
  {{- with .autoscaling.behavior }}
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        {{- toYaml . | nindent 8 }}
  {{- end }}
  triggers:
    - type: prometheus
      metadata:
        serverAddress: {{ .autoscaling.keda.prometheusUrl | quote }}
        threshold: {{ int .autoscaling.keda.jobsPerReplica | quote }}
        # All requesters on one store report the same waiting jobs, so each store counts only once.
        # The jobs of a paused queue cannot start, so they need no worker.
        # Running jobs count too. Otherwise the pool would be scaled to zero while its last jobs are still running.
        # Either sum may have no series: the first before the first job of a type, the second while the pool is empty.
        query: >-
          (sum(max by (store, type) (grapevine_jobs_waiting{ {{- $release }},type=~{{ $types | quote }}}
          unless grapevine_queue_paused == 1)) or vector(0))
          + (sum(grapevine_worker_running{ {{- $release }},grapevine_pool={{ .pool | quote }}}) or vector(0))
{{- else if $autoscaled }}
{{- if not .autoscaling.minReplicas }}
{{- fail (printf "workers.%s.autoscaling.minReplicas is 0, but only KEDA scales from zero. Set workers.%s.autoscaling.keda.prometheusUrl." .pool .pool) }}
{{- end }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ .name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- toYaml .labels | nindent 4 }}
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: {{ .kind }}
    name: {{ .name }}
  {{- pick .autoscaling "minReplicas" "maxReplicas" "metrics" "behavior" | toYaml | nindent 2 }}
{{- end }}
{{- end }}
