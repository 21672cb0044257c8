# Three pools instead of the default one: a custom program, scrapers, and language models (scaled to zero).
workers:
  default: null
  words:
    workTypes: [word-count]
    configuration:
      grapevine:
        http:
          endpoints:
            word-count:
              url: http://127.0.0.1:9000/
    initContainers:
      - name: dictionary
        image: registry.example.org/dictionary:1.0
    sidecars:
      - name: word-count
        image: registry.example.org/word-count:1.0
        volumeMounts:
          - name: words
            mountPath: /words
    extraVolumes:
      - name: words
        emptyDir: {}
    extraVolumeMounts:
      - name: words
        mountPath: /grapevine/words
        readOnly: true
  scrapers:
    scraper: true
    workTypes: [web-scrape]
    processors: 8
    resources:
      limits:
        memory: 2Gi
    autoscaling:
      enabled: true
      maxReplicas: 20
  gpu:
    replicas: 0
    models: true
    workTypes: [inference]
    nodeSelector:
      example.org/gpu: "true"
    sidecars:
      - name: model-server
        image: registry.example.org/model-server:1.0
