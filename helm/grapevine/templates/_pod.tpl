{{/* The pod of a requester or a worker. The argument is a list of the chart's context and a group from _helpers.tpl. */}}
{{- define "grapevine.pod" -}}
{{- $group := last . }}
{{- $pod := include "grapevine.podWithoutOverlays" . | fromYaml }}
{{- with $pod.Error }}{{ fail . }}{{ end }}
{{- $_ := mergeOverwrite (first $pod.spec.containers) ($group.container | default dict) }}
{{- $_ := mergeOverwrite $pod.spec ($group.podSpec | default dict) }}
{{- toYaml $pod }}
{{- end }}

{{- define "grapevine.podWithoutOverlays" -}}
{{- $group := last . }}
{{- $open := include "grapevine.open" $group.configuration }}
{{- $drainLimit := include "grapevine.drainLimitSeconds" $group }}
{{- with first . -}}
metadata:
  labels:
    {{- mergeOverwrite (deepCopy $group.labels) ($group.podLabels | default dict) | toYaml | nindent 4 }}
  annotations:
    checksum/configuration: {{ toYaml $group.configuration | sha256sum }}
    {{- with $group.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  serviceAccountName: {{ $group.serviceAccountName | default (include "grapevine.serviceAccountName" .) | quote }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  # After the drain limit, the peer has 20 seconds to hand unfinished jobs back and to exit.
  terminationGracePeriodSeconds: {{ add ($group.stopDelaySeconds | default 0) $drainLimit 20 }}
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    {{- toYaml .Values.podSecurityContext | nindent 4 }}
  {{- with $group.runtimeClassName }}
  runtimeClassName: {{ . | quote }}
  {{- end }}
  {{- if or $group.initContainers $group.sidecars }}
  initContainers:
    {{- with $group.initContainers }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- range $group.sidecars }}
    - {{ merge (dict "restartPolicy" "Always") . | toYaml | nindent 6 | trim }}
    {{- end }}
  {{- end }}
  containers:
    - name: grapevine
      image: {{ $group.image | default (include "grapevine.image" .) | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      securityContext:
        {{- toYaml .Values.securityContext | nindent 8 }}
      {{- with $group.extraEnvFrom }}
      envFrom:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      ports:
        - name: http
          containerPort: 8080
        - name: management
          containerPort: 8081
        - name: libp2p
          containerPort: 4001
      env:
        # In Java, binding to 0.0.0.0 includes IPv6 addresses.
        - name: SERVER_ADDRESS
          value: 0.0.0.0
        # A separate port, so that clients cannot use up the connections for health checks.
        - name: MANAGEMENT_SERVER_PORT
          value: "8081"
        {{- if not $open }}
        - name: GRAPEVINE_ACCESS_KEYS_METRICS_RIGHT
          value: metrics
        - name: GRAPEVINE_ACCESS_KEYS_METRICS_KEY
          valueFrom:
            secretKeyRef:
              name: {{ include "grapevine.secret" . | quote }}
              key: metrics-key
        {{- end }}
        {{- if $group.configuration }}
        - name: SPRING_CONFIG_IMPORT
          value: /grapevine/config/application.yaml
        {{- end }}
        - name: GRAPEVINE_ROLES
          value: {{ $group.role }}
        - name: GRAPEVINE_IDENTITY_KEYFILE
          value: /grapevine/data/peer.key
        - name: GRAPEVINE_NETWORK_LISTEN
          value: /ip4/0.0.0.0/tcp/4001
        - name: GRAPEVINE_NETWORK_BOOTSTRAP
          value: {{ include "grapevine.bootstrap" . | quote }}
        - name: GRAPEVINE_NETWORK_SECRETFILE
          value: /grapevine/network/secret
        - name: GRAPEVINE_NETWORK_MDNS
          value: "false"
        - name: GRAPEVINE_JOBS_DRAINLIMIT
          value: {{ $drainLimit }}s
        {{- if $group.scraper }}
        - name: GRAPEVINE_SCRAPER_ENABLED
          value: "true"
        {{- end }}
        {{- if $group.models }}
        - name: GRAPEVINE_LLM_ENABLED
          value: "true"
        {{- end }}
        {{- with $group.processors }}
        - name: GRAPEVINE_WORKER_PROCESSORS
          value: {{ . | quote }}
        {{- end }}
        {{- with $group.workTypes }}
        - name: GRAPEVINE_WORKER_WORKTYPES
          value: {{ join "," . | quote }}
        {{- end }}
        {{- /* The requesters' meters and rewards sum the pods that have the same attribute "pool". */}}
        {{- if and $group.pool (not (regexMatch `(?i)attributes([._]|":\{[^{}]*")pool"` (toJson (list $group.configuration $group.extraEnv)))) }}
        - name: GRAPEVINE_WORKER_ATTRIBUTES_POOL
          value: {{ $group.pool | quote }}
        {{- end }}
        {{- /* Workers get neither the administrator's key, nor the database, nor the bucket. */}}
        {{- if eq $group.role "requester" }}
        {{- $types := list }}
        {{- range include "grapevine.pools" . | fromYamlArray }}{{ $types = concat $types (default (list) .workTypes) }}{{ end }}
        {{- with $types }}
        - name: GRAPEVINE_METEREDTYPES
          value: {{ uniq . | join "," | quote }}
        {{- end }}
        {{- if not $open }}
        - name: GRAPEVINE_ACCESS_KEYS_ADMIN_RIGHT
          value: admin
        - name: GRAPEVINE_ACCESS_KEYS_ADMIN_KEY
          valueFrom:
            secretKeyRef:
              name: {{ include "grapevine.secret" . | quote }}
              key: access-key
        {{- end }}
        {{- with include "grapevine.contextPath" . }}
        - name: SERVER_SERVLET_CONTEXTPATH
          value: {{ . | quote }}
        {{- end }}
        - name: GRAPEVINE_REST_ALLOWEDHOSTS
          value: {{ include "grapevine.allowedHosts" (list . $group.configuration) | quote }}
        {{- if and .Values.joinService.enabled .Values.joinService.host }}
        - name: GRAPEVINE_NETWORK_OUTSIDEADDRESSES
          value: {{ include "grapevine.outsideAddress" .Values.joinService | quote }}
        {{- end }}
        {{- with .Values.storage.bucket }}
        - name: GRAPEVINE_STORAGE_BUCKET
          value: {{ . | quote }}
        {{- end }}
        {{- with .Values.storage.url }}
        - name: GRAPEVINE_REST_STOPDELAY
          value: {{ $group.stopDelaySeconds }}s
        - name: GRAPEVINE_STORAGE_URL
          value: {{ . | quote }}
        {{- end }}
        {{- if not (or .Values.storage.url .Values.storage.bucket) }}
        {{- include "grapevine.quotas" $group | trim | nindent 8 }}
        {{- end }}
        {{- if .Values.storage.existingSecret }}
        - name: GRAPEVINE_STORAGE_USER
          valueFrom:
            secretKeyRef:
              name: {{ .Values.storage.existingSecret | quote }}
              key: {{ .Values.storage.userKey | quote }}
        - name: GRAPEVINE_STORAGE_PASSWORD
          valueFrom:
            secretKeyRef:
              name: {{ .Values.storage.existingSecret | quote }}
              key: {{ .Values.storage.passwordKey | quote }}
        {{- end }}
        {{- end }}
        {{- with $group.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      startupProbe:
        httpGet: {path: /actuator/health/liveness, port: management}
        {{- toYaml .Values.startupProbe | nindent 8 }}
      livenessProbe:
        httpGet: {path: /actuator/health/liveness, port: management}
        {{- toYaml .Values.livenessProbe | nindent 8 }}
      readinessProbe:
        httpGet: {path: /actuator/health/readiness, port: management}
        {{- toYaml .Values.readinessProbe | nindent 8 }}
      resources:
        {{- toYaml $group.resources | nindent 8 }}
      volumeMounts:
        - name: data
          mountPath: /grapevine/data
        - name: tmp
          mountPath: /tmp
        - name: network
          mountPath: /grapevine/network
          readOnly: true
        {{- if $group.configuration }}
        - name: configuration
          mountPath: /grapevine/config
          readOnly: true
        {{- end }}
        {{- with $group.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: tmp
      emptyDir: {}
    - name: network
      secret:
        secretName: {{ include "grapevine.secret" . | quote }}
        defaultMode: 0440
        items:
          - key: network-secret
            path: secret
    {{- if $group.configuration }}
    - name: configuration
      configMap:
        name: {{ $group.name }}
    {{- end }}
    {{- if not $group.persistence.enabled }}
    - name: data
      emptyDir: {}
    {{- end }}
    {{- with $group.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $group.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $group.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $group.topologySpreadConstraints }}
  {{- $own := dict "matchLabels" $group.selector }}
  topologySpreadConstraints:
    {{- range . }}
    - {{ set (deepCopy .) "labelSelector" (.labelSelector | default $own) | toYaml | nindent 6 | trim }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
