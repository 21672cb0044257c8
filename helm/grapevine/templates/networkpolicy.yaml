{{- if .Values.networkPolicy.enabled }}
# Limits incoming connections only, because workers fetch web pages.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "grapevine.fullname" . | quote }}
  namespace: {{ $.Release.Namespace | quote }}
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
      from:
        - podSelector:
            matchLabels:
              {{- include "grapevine.selectorLabels" . | nindent 14 }}
        {{- with .Values.networkPolicy.peersFrom }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    - ports:
        - port: http
        - port: management
      {{- with .Values.networkPolicy.httpFrom }}
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/instance: {{ $.Release.Name | quote }}
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- if .Values.joinService.enabled }}
---
# A Service hides the client's IP address, so the requesters' libp2p port must be open to all addresses.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "grapevine.fullname" . }}-join
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "grapevine.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "grapevine.selectorLabels" . | nindent 6 }}
      grapevine/role: requester
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: libp2p
{{- end }}
{{- end }}
