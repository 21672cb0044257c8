# Settings that this module adds to the "local" profile.
grapevine:
  llm:
    enabled: true
