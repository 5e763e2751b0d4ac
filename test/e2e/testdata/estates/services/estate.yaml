apiVersion: bastide/v1
kind: Estate
name: shop
scaleway: {project: 5f0c2f6e-2222-4222-8222-222222222222, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {diskEncryption: false, version: v1.13.5, extensions: [siderolabs/gvisor], snapshot: talos-v1.13.5-scene}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22, edgeAddress: reserved}
backup: {enabled: false}
maintenance: {inCluster: false, snapshots: false, defragment: false}
store: {policy: false}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO, disk: {size: 20GB, iops: 5000}}
pools: [{name: worker, count: 1, type: PLAY2-NANO, disk: {size: 20GB}}]
services:
  postgres: {type: DB-DEV-S, databases: [app], users: [{name: app}]}
  buckets: [{name: shop-app}]
  registry: {name: shop-app}
  secrets: [{name: app/key, protected: true}, {name: app/other}]
dns: {zone: Example.org., api: k8s.shop, edge: "*.shop"}
addons:
  defaults: false
