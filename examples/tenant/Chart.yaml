apiVersion: v2
name: tenant
description: The five objects of one tenant, as bastide render tenant prints them. It needs Kubernetes 1.36.
version: 1.0.0
