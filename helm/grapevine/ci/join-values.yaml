# Invited machines join through a NodePort.
joinService:
  enabled: true
  host: node.example.org
  type: NodePort
  nodePort: 30401
