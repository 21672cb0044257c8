apiVersion: v1
kind: Service
metadata:
  name: {{ include "grapevine.fullname" . | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "grapevine.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "grapevine.selectorLabels" . | nindent 4 }}
    grapevine/role: requester
  ports:
    - name: http
      port: {{ .Values.service.port }}
      targetPort: http
