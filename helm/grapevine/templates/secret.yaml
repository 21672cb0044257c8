{{- if not .Values.existingSecret }}
# The installation makes the keys, and upgrades keep them. Tools that only render the chart need existingSecret instead.
{{- $kept := dig "data" dict (lookup "v1" "Secret" .Release.Namespace (include "grapevine.fullname" .) | default dict) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "grapevine.fullname" . }}
  labels:
    {{- include "grapevine.labels" . | nindent 4 }}
data:
  # Full access over HTTP.
  access-key: {{ get $kept "access-key" | default (randAlphaNum 32 | b64enc) }}
  # Meters only, for Prometheus.
  metrics-key: {{ get $kept "metrics-key" | default (randAlphaNum 32 | b64enc) }}
  # The private network of the peers, in libp2p's format.
  swarm.key: {{ get $kept "swarm.key" | default (printf "/key/swarm/psk/1.0.0/\n/base16/\n%s\n" (randAlphaNum 64 | sha256sum) | b64enc) }}
{{- end }}
