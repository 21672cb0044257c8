# What this module adds to the profile "local".
grapevine:
  llm:
    enabled: true
