{{- $requester := include "grapevine.requester" . | fromYaml }}
{{- $echo := false }}
{{- range include "grapevine.pools" . | fromYamlArray }}
{{- /* A pool with a custom image runs only its own tasks, not echo. */}}
{{- $echo = or $echo (and (not .image) (or .replicas .autoscaling.enabled) (has "echo" (.workTypes | default (list "echo")))) }}
{{- end }}
{{- if $requester.replicas }}
# For helm test: submits a job and waits for its result. If no pool offers echo, it only checks that a requester responds.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "grapevine.fullname" . }}-test
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "grapevine.labelsWith" (list . (dict "app.kubernetes.io/component" "test")) | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  securityContext:
    {{- toYaml .Values.podSecurityContext | nindent 4 }}
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: job
      image: {{ include "grapevine.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command: [/grapevine/probe]
      args:
        {{- if $echo }}
        - {{ include "grapevine.contextPath" . }}/api/v1/jobs
        - '{"type": "echo", "payload": {"greeting": "hello from helm test"}}'
        {{- else }}
        - {{ include "grapevine.contextPath" . }}/api/v1/network
        {{- end }}
      env:
        - name: HOST
          value: {{ include "grapevine.fullname" . | quote }}
        - name: PORT
          value: {{ .Values.service.port | quote }}
        {{- if not (include "grapevine.open" $requester.configuration) }}
        - name: KEY
          valueFrom:
            secretKeyRef:
              name: {{ include "grapevine.secret" . | quote }}
              key: access-key
        {{- end }}
      securityContext:
        {{- toYaml .Values.securityContext | nindent 8 }}
{{- end }}
