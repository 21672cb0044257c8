# A laptop joins at a port of the nodes, and one pool runs its commands.
joinService:
  enabled: true
  type: NodePort
  nodePort: 30401
workers:
  shell:
    commands: true
    lendTo: [12D3KooWLmmokPKAd8NvfpZHEaHcUucRFRaFwRrcQUz5DnRnkJiJ]
    persistence:
      size: 20Gi
