{{- if .Values.joinService.enabled }}
# A machine outside of the cluster reaches any one peer here, which relays between it and the others.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "grapevine.fullname" . }}-join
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
  ports:
    - name: libp2p
      port: 4001
      targetPort: libp2p
      {{- with .Values.joinService.nodePort }}
      nodePort: {{ . }}
      {{- end }}
{{- end }}
