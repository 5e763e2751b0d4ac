apiVersion: bastide/v1
kind: Estate
name: staging
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
talos: {diskEncryption: false, firstBootFirewall: false, version: v1.13.5, extensions: [siderolabs/gvisor]}
kubernetes: {version: 1.35.12}
network: {cidr: 172.16.0.0/22}
maintenance: {inCluster: false, snapshots: false, defragment: false}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 3, zones: [fr-par-1, fr-par-2, fr-par-3], type: PRO2-XXS, disk: {size: 20GB, iops: 5000}}
pools:
  - {name: web, count: 2, zones: [fr-par-2, fr-par-3], type: PRO2-XXS, disk: {size: 20GB}}
addons:
  defaults: false
  storage: {enabled: true, keepDeleted: never}
  manifests: [{name: login, files: [login.yaml]}]
backup: {holdAddOns: false, points: {daily: 0, weekly: 0}, volumes: true, postgres: true, copies: {}}
store: {policy: false, replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: copies}}
services:
  postgres: {type: DB-DEV-S, databases: [app], users: [{name: app, passwordVersion: 1}]}
secrets:
  recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]
  values:
    DB_HOST: {secretManager: bastide/staging/postgres/app, key: host}
    DB_PASSWORD: {secretManager: bastide/staging/postgres/app, key: password}
