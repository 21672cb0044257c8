# Two requesters that keep their jobs in one PostgreSQL.
requester:
  replicas: 2
storage:
  url: jdbc:postgresql://postgres.databases.svc:5432/grapevine
  existingSecret: grapevine-database
