# The private estate: three control plane nodes and two workers behind a gateway,
# with a database, a bucket, a registry and secrets. Its author says how many of
# everything there are, and of no size; the sizes here are the smallest that fit.
apiVersion: bastide/v1
kind: Estate
name: private
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {version: v1.13.5, snapshot: talos-v1.13.5-private}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22, edgeAddress: reserved}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane:
  count: 3
  type: PLAY2-NANO
  disk: {size: 20GB}
  ephemeral: {size: 20GB}
pools:
  - {name: system, count: 2, type: PLAY2-MICRO, disk: {size: 40GB}, ephemeral: {size: 20GB}}
services:
  postgres:
    type: DB-DEV-S
    databases: [app]
    users: [{name: app}]
  buckets: [{name: private-app}]
  registry: {name: private}
  secrets: [{name: app/session-key}]
