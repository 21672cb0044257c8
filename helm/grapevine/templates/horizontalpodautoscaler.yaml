{{- if .Values.autoscaling.enabled }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ include "grapevine.fullname" . }}
  labels:
    {{- include "grapevine.labels" . | nindent 4 }}
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: {{ include "grapevine.fullname" . }}
  {{- omit .Values.autoscaling "enabled" | toYaml | nindent 2 }}
{{- end }}
