# A program of the user's beside each peer, which does a work type of its own.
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
