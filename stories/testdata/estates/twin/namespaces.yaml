apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Namespace
metadata: {name: billing, labels: {pod-security.kubernetes.io/enforce: baseline}}
