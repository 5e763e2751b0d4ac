# The smallest private estate: what is killed at every call. A life of it is
# short, and it has every kind of call that a larger one has.
apiVersion: bastide/v1
kind: Estate
name: small

scaleway:
  project: 11111111-1111-4111-8111-111111111111
  region: fr-par
  zones: [fr-par-1]

secrets:
  recipients:
    - age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8

store: {policy: false, replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: small-copies}}

talos:
  version: v1.13.5
  diskEncryption: false
  snapshot: talos-v1.13.5

kubernetes:
  version: 1.36.3

network:
  cidr: 172.16.0.0/22

backup: {enabled: false}
maintenance: {inCluster: false, snapshots: false, defragment: false}

admin:
  cidrs: [198.51.100.7/32]
  sshKeys:
    - ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org

controlPlane:
  count: 1
  type: PLAY2-NANO
  disk: {size: 20GB}

pools:
  - name: worker
    count: 1
    type: PLAY2-NANO
    disk: {size: 20GB}
    ephemeral: {size: 20GB}

services:
  postgres:
    type: DB-DEV-S
    databases: [app]
    users: [{name: app}]
  buckets: [{name: small-app}]
  registry: {name: small-app}
  secrets: [{name: app/key}]
addons:
  defaults: false
