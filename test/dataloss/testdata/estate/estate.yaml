apiVersion: bastide/v1
kind: Estate
name: staging
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
talos: {version: v1.13.5, snapshot: talos, diskEncryption: false}
kubernetes: {version: 1.35.12}
network: {cidr: 172.16.0.0/22}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO}
pools: [{name: web, count: 1, type: PLAY2-MICRO}]
addons: {defaults: false, storage: {enabled: true, keepDeleted: never}}
maintenance: {inCluster: false, snapshots: false, defragment: false}
backup:
  volumes: true
  postgres: true
  holdAddOns: false
  points: {every: 24h, keep: 2, daily: 2, weekly: 2}
  copies: {every: 24h, keep: 2}
store: {bucket: staging-own, replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: copies}}
services: {postgres: {engine: PostgreSQL-16, type: DB-DEV-S, encrypted: false, databases: [app], users: [{name: app}]}}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
