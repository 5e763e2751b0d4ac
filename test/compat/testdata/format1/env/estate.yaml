apiVersion: bastide/v1
kind: Estate
name: kept
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age1rdeaeczpslw93xmcpu8ladcmyz2mjhuhzeetfhzr5t6vcupld3ss37vne0]}
talos: {version: v1.13.5, diskEncryption: true}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22, edgeAddress: reserved}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO}
pools:
  - {name: web, count: 1, type: PLAY2-MICRO, ephemeral: {size: 40GB}}
addons:
  defaults: false
  kubeletCertificates: {enabled: true}
  manifests:
    - {name: team, files: [https://manifests.example.org/team.yaml]}
  charts:
    - {name: hello, repository: https://charts.example.org, version: 1.2.3, namespace: team, values: {greeting: salut}}
services:
  postgres: {type: DB-DEV-S, databases: [app], users: [{name: app, privileges: {app: readwrite}}]}
  buckets: [{name: kept-app}]
  registry: {name: kept-images}
  secrets: [{name: app/session-key}]
backup: {}
