# A laptop joins at a port of the nodes, and the pods run its commands.
joinService:
  enabled: true
  type: NodePort
  nodePort: 30401
peer:
  lendTo: [12D3KooWLmmokPKAd8NvfpZHEaHcUucRFRaFwRrcQUz5DnRnkJiJ]
