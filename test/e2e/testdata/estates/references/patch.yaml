apiVersion: v1alpha1
kind: RegistryAuthConfig
name: registry.example.org
username: ci
password: ${REGISTRY_TOKEN}
---
machine:
  time:
    servers: [${TIME_SERVER}]
