grapevine:
  roles: worker
