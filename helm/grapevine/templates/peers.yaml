{{- /* The objects of the requesters, and those of each pool of workers. */ -}}
{{- $requester := include "grapevine.requester" . | fromYaml }}
{{- if and (gt (int $requester.replicas) 1) (not .Values.storage.url) }}
{{- fail "requester.replicas is above 1, but requesters cannot share SQLite. Set storage.url to a PostgreSQL database, or set requester.replicas=1. To do more jobs at once, add workers instead." }}
{{- end }}
{{- range $group := prepend (include "grapevine.pools" . | fromYamlArray) $requester }}
{{- $autoscaled := dig "autoscaling" "enabled" false $group }}
{{- if and .lendTo (not .commands) }}
{{- fail (printf "workers.%s.lendTo is set, but commands are off in this pool. Set workers.%s.commands=true." .pool .pool) }}
{{- end }}
{{- if and (eq .kind "StatefulSet") (gt (len .name) 52) }}
{{- fail (printf "The name %s is too long for a StatefulSet, which may have 52 characters. Shorten the name of the pool, or set fullnameOverride." .name) }}
{{- end }}
---
apiVersion: apps/v1
kind: {{ .kind }}
metadata:
  name: {{ .name }}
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
  # One pod may stop before its successor starts, since it may hold the only GPU. Jobs wait at their requester meanwhile.
  strategy:
    rollingUpdate:
      maxUnavailable: 1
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
    {{- include "grapevine.pod" (list $ $group) | nindent 4 }}
{{- if .configuration }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .name }}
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
  labels:
    {{- toYaml .labels | nindent 4 }}
spec:
  maxUnavailable: {{ .podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels:
      {{- toYaml .selector | nindent 6 }}
{{- end }}
{{- if $autoscaled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ .name }}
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
