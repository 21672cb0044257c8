{{- if not .Values.existingSecret }}
# The installation makes the keys, and upgrades keep them. Tools that only render the chart need existingSecret instead.
{{- $kept := dig "data" dict (lookup "v1" "Secret" .Release.Namespace (include "grapevine.fullname" .) | default dict) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "grapevine.fullname" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "grapevine.labels" . | nindent 4 }}
data:
  # Full access over HTTP.
  access-key: {{ get $kept "access-key" | default (randAlphaNum 32 | b64enc) }}
  # Meters only, for Prometheus.
  metrics-key: {{ get $kept "metrics-key" | default (randAlphaNum 32 | b64enc) }}
  # A peer that has this secret is an administrator of the network.
  network-secret: {{ get $kept "network-secret" | default (randAlphaNum 64 | b64enc) }}
{{- end }}
