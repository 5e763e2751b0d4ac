apiVersion: v1
kind: Secret
metadata: {name: database, namespace: default}
stringData:
  PGHOST: ${DB_HOST}
  PGPASSWORD: ${DB_PASSWORD}
