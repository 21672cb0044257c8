{{- if .Values.ingress.hosts }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "grapevine.fullname" . | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "grapevine.labels" . | nindent 4 }}
  {{- with .Values.ingress.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  {{- with .Values.ingress.tlsSecret }}
  tls:
    - secretName: {{ . | quote }}
      hosts: {{ toJson $.Values.ingress.hosts }}
  {{- end }}
  rules:
    {{- range .Values.ingress.hosts }}
    - host: {{ . | quote }}
      http:
        paths:
          - path: {{ include "grapevine.contextPath" $ | default "/" | quote }}
            pathType: Prefix
            backend:
              service:
                name: {{ include "grapevine.fullname" $ | quote }}
                port:
                  name: http
    {{- end }}
{{- end }}
