{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "grapevine.fullname" . | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "grapevine.labelsWith" (list . .Values.serviceMonitor.labels) | nindent 4 }}
spec:
  jobLabel: app.kubernetes.io/name
  podTargetLabels: [grapevine/pool]
  selector:
    matchLabels:
      {{- include "grapevine.selectorLabels" . | nindent 6 }}
      grapevine/service: peers
  endpoints:
    - port: management
      path: /actuator/prometheus
      {{- if not (include "grapevine.open" .Values.configuration) }}
      authorization:
        credentials:
          name: {{ include "grapevine.secret" . | quote }}
          key: metrics-key
      {{- end }}
      interval: {{ .Values.serviceMonitor.interval }}
{{- end }}
