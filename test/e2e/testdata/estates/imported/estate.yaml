# What a person writes for the cluster of tofu/import.txtar, at the first attempt.
apiVersion: bastide/v1
kind: Estate
name: staging
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos:
  version: v1.13.5
  diskEncryption: false
  extensions: [siderolabs/gvisor, siderolabs/kata-containers]
  snapshot: talos-sandboxes
kubernetes: {version: 1.36.3}
network: {cidr: 10.20.0.0/22, edgeAddress: reserved}
backup: {enabled: false}
maintenance: {inCluster: false, snapshots: false, defragment: false}
store: {policy: false}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane:
  count: 3
  type: PLAY2-NANO
  ephemeral: {size: 25GB}
  names: [platform-control-0, platform-control-1, platform-control-2]
pools:
  - name: system
    count: 2
    type: PLAY2-MICRO
    ephemeral: {size: 25GB}
    names: [platform-system-0, platform-system-1]
services:
  postgres:
    engine: PostgreSQL-16
    type: DB-DEV-S
    encrypted: false
    volume: {size: 10GB}
    databases: [platform]
    users: [{name: bastide, privileges: {}}]
  buckets: [{name: platform-staging-assets}]
  registry: {name: platform-staging}
  secrets: [{name: platform/session-key}]
