# The name resolves to all peers, ready or not, so that starting peers find each other. It has no address outside the cluster.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "grapevine.peersService" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "grapevine.labels" . | nindent 4 }}
    grapevine/service: peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "grapevine.selectorLabels" . | nindent 4 }}
  ports:
    - name: libp2p
      port: 4001
      targetPort: libp2p
    - name: management
      port: 8081
      targetPort: management
