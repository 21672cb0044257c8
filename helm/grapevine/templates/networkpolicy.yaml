{{- if .Values.networkPolicy.enabled }}
# Limits incoming connections only, because workers fetch web pages.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "grapevine.fullname" . }}
  labels:
    {{- include "grapevine.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "grapevine.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: libp2p
      {{- if not .Values.joinService.enabled }}
      from:
        - podSelector:
            matchLabels:
              {{- include "grapevine.selectorLabels" . | nindent 14 }}
        {{- with .Values.networkPolicy.peersFrom }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
    - ports:
        - port: http
        - port: management
      {{- with .Values.networkPolicy.httpFrom }}
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/instance: {{ $.Release.Name }}
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
