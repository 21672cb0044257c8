{{- /*
The keys must outlive any revision of the release. A hook therefore creates the Secret if it is missing, and Helm never changes or
deletes it in an upgrade, rollback or uninstall. Tools that only render the chart cannot look up the Secret, and must use
existingSecret instead.
*/}}
{{- $name := include "grapevine.fullname" . }}
{{- $present := lookup "v1" "Secret" .Release.Namespace $name | default dict }}
{{- if not (or .Values.existingSecret $present) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "grapevine.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/resource-policy: keep
data:
  # Full access over HTTP.
  access-key: {{ randAlphaNum 32 | b64enc }}
  # Meters only, for Prometheus.
  metrics-key: {{ randAlphaNum 32 | b64enc }}
  # A peer that has this secret is an administrator of the network.
  network-secret: {{ randAlphaNum 64 | b64enc }}
{{- else if not .Values.existingSecret }}
{{- range list "access-key" "metrics-key" "network-secret" }}
{{- if not (dig "data" . "" $present) }}
{{- fail (printf "The Secret %s exists, but has no %s. Add a random string under that key, or set existingSecret." $name .) }}
{{- end }}
{{- end }}
{{- end }}
