{{- if .Values.joinService.enabled }}
# Machines outside the cluster connect to any requester through this service. That requester relays to the other peers.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "grapevine.fullname" . }}-join
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "grapevine.labels" . | nindent 4 }}
  {{- with .Values.joinService.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.joinService.type }}
  {{- with .Values.joinService.loadBalancerSourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    {{- include "grapevine.selectorLabels" . | nindent 4 }}
    grapevine/role: requester
  ports:
    - name: libp2p
      port: 4001
      targetPort: libp2p
      {{- with .Values.joinService.nodePort }}
      nodePort: {{ . }}
      {{- end }}
{{- end }}
