# Two requesters that keep their jobs in one PostgreSQL, and their files in a bucket.
requester:
  replicas: 2
  extraEnvFrom:
    - secretRef: {name: grapevine-bucket}
storage:
  bucket: s3://example/grapevine
  url: jdbc:postgresql://postgres.databases.svc:5432/grapevine
  existingSecret: grapevine-database
