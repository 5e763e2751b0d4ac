apiVersion: v1
kind: Secret
metadata: {name: app}
stringData:
  token: ${REGISTRY_TOKEN}
  smtp: ${SMTP_PASSWORD}
  database: ${DB_PASSWORD}
  script: echo $${PIN}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: app}
data: {color: blue}
