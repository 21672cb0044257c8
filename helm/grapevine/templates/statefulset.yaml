apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "grapevine.fullname" . }}
  labels:
    {{- include "grapevine.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "grapevine.peersService" . }}
  {{- with include "grapevine.replicas" . }}
  replicas: {{ . }}
  {{- end }}
  # Peers are equal, so none has to wait for another one.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  {{- if .Values.persistence.enabled }}
  persistentVolumeClaimRetentionPolicy:
    {{- toYaml .Values.persistence.retention | nindent 4 }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "grapevine.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "grapevine.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/configuration: {{ toYaml .Values.configuration | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "grapevine.serviceAccountName" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- if or .Values.initContainers .Values.sidecars }}
      initContainers:
        {{- with .Values.initContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- range .Values.sidecars }}
        - {{ merge (dict "restartPolicy" "Always") . | toYaml | nindent 10 | trim }}
        {{- end }}
      {{- end }}
      containers:
        - name: grapevine
          image: {{ include "grapevine.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          {{- with .Values.lifecycle }}
          lifecycle:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: http
              containerPort: 8080
            - name: management
              containerPort: 8081
            - name: libp2p
              containerPort: 4001
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: SERVER_ADDRESS
              value: 0.0.0.0
            # A separate port, so that clients cannot use up the connections for health checks.
            - name: MANAGEMENT_SERVER_PORT
              value: "8081"
            {{- if not (include "grapevine.open" .) }}
            - name: GRAPEVINE_ACCESS_KEYS_ADMIN_RIGHT
              value: admin
            - name: GRAPEVINE_ACCESS_KEYS_ADMIN_KEY
              valueFrom:
                secretKeyRef:
                  name: {{ include "grapevine.secret" . }}
                  key: access-key
            - name: GRAPEVINE_ACCESS_KEYS_METRICS_RIGHT
              value: metrics
            - name: GRAPEVINE_ACCESS_KEYS_METRICS_KEY
              valueFrom:
                secretKeyRef:
                  name: {{ include "grapevine.secret" . }}
                  key: metrics-key
            {{- end }}
            - name: GRAPEVINE_REST_ALLOWEDHOSTS
              value: {{ include "grapevine.allowedHosts" . | quote }}
            {{- if .Values.configuration }}
            - name: SPRING_CONFIG_IMPORT
              value: /grapevine/config/application.yaml
            {{- end }}
            - name: GRAPEVINE_ROLES
              value: {{ join "," .Values.peer.roles | quote }}
            - name: GRAPEVINE_IDENTITY_KEYFILE
              value: /grapevine/data/peer.key
            - name: GRAPEVINE_NETWORK_LISTEN
              value: /ip4/0.0.0.0/tcp/4001
            - name: GRAPEVINE_NETWORK_ANNOUNCE
              value: /ip4/$(POD_IP)/tcp/4001
            - name: GRAPEVINE_NETWORK_BOOTSTRAP
              value: {{ include "grapevine.bootstrap" . | quote }}
            - name: GRAPEVINE_NETWORK_KEYFILE
              value: /grapevine/network/swarm.key
            - name: GRAPEVINE_NETWORK_MDNS
              value: "false"
            - name: GRAPEVINE_REST_STOPDELAY
              value: {{ .Values.stopDelaySeconds }}s
            {{- if has "requester" .Values.peer.roles }}
            # A pod cannot know whether it will come back.
            - name: GRAPEVINE_JOBS_HANDOVER
              value: "true"
            {{- end }}
            {{- with .Values.peer.processors }}
            - name: GRAPEVINE_WORKER_PROCESSORS
              value: {{ . | quote }}
            {{- end }}
            {{- with .Values.peer.workTypes }}
            - name: GRAPEVINE_WORKER_WORKTYPES
              value: {{ join "," . | quote }}
            {{- end }}
            {{- with .Values.peer.allowedRequesters }}
            - name: GRAPEVINE_WORKER_ALLOWEDREQUESTERS
              value: {{ join "," . | quote }}
            {{- end }}
            {{- with .Values.peer.lendTo }}
            - name: GRAPEVINE_RUN_LENDTO
              value: {{ join "," . | quote }}
            {{- end }}
            {{- with .Values.storage.url }}
            - name: GRAPEVINE_STORAGE_URL
              value: {{ . | quote }}
            {{- end }}
            {{- if .Values.storage.existingSecret }}
            - name: GRAPEVINE_STORAGE_USER
              valueFrom:
                secretKeyRef:
                  name: {{ .Values.storage.existingSecret }}
                  key: {{ .Values.storage.userKey }}
            - name: GRAPEVINE_STORAGE_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ .Values.storage.existingSecret }}
                  key: {{ .Values.storage.passwordKey }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          startupProbe:
            httpGet: {path: /actuator/health/liveness, port: management}
            {{- toYaml .Values.startupProbe | nindent 12 }}
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: management}
            {{- toYaml .Values.livenessProbe | nindent 12 }}
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: management}
            {{- toYaml .Values.readinessProbe | nindent 12 }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /grapevine/data
            - name: tmp
              mountPath: /tmp
            - name: network
              mountPath: /grapevine/network
              readOnly: true
            {{- if .Values.configuration }}
            - name: configuration
              mountPath: /grapevine/config
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: network
          secret:
            secretName: {{ include "grapevine.secret" . }}
            defaultMode: 0440
            items:
              - key: swarm.key
                path: swarm.key
        {{- if .Values.configuration }}
        - name: configuration
          configMap:
            name: {{ include "grapevine.fullname" . }}
        {{- end }}
        {{- if not .Values.persistence.enabled }}
        - name: data
          emptyDir: {}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      {{- $own := dict "matchLabels" (include "grapevine.selectorLabels" $ | fromYaml) }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ set (deepCopy .) "labelSelector" (.labelSelector | default $own) | toYaml | nindent 10 | trim }}
        {{- end }}
      {{- end }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          {{- include "grapevine.selectorLabels" . | nindent 10 }}
      spec:
        accessModes:
          {{- toYaml .Values.persistence.accessModes | nindent 10 }}
        {{- with .Values.persistence.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
  {{- end }}
