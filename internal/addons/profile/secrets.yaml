# Scaleway's own programs read these four variables.
apiVersion: v1
kind: Secret
metadata: {name: {{json .SecretsKey.Name}}, namespace: {{json .SecretsKey.Namespace}}}
stringData:
  SCW_ACCESS_KEY: {{json .AccessKey}}
  SCW_SECRET_KEY: {{json .SecretKey}}
  SCW_DEFAULT_PROJECT_ID: {{json .Project}}
  SCW_DEFAULT_REGION: {{json .Region}}
