apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {colour: red}
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {token: "${TOKEN}"}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: with-token}
data: {token: "${TOKEN}"}
