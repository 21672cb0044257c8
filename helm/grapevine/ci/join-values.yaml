# Invited machines join at a port of the nodes.
joinService:
  enabled: true
  host: node.example.org
  type: NodePort
  nodePort: 30401
