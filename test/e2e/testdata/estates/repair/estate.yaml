apiVersion: bastide/v1
kind: Estate
name: scene
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {diskEncryption: false, version: v1.13.5, extensions: [siderolabs/gvisor], snapshot: talos-v1.13.5-scene}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
backup: {enabled: false}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO, disk: {size: 20GB, iops: 5000}}
addons:
  defaults: false
pools:
  - {name: web, count: 1, maxCount: 2, type: PLAY2-NANO, disk: {size: 20GB}}
maintenance:
  inCluster: false
  snapshots: false
  defragment: false
  repair: {rebootAfter: 1s, replaceAfter: 2s}
