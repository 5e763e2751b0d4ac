# A private estate with five nodes and every service, for scenes that count its nodes and resources.
apiVersion: bastide/v1
kind: Estate
name: staging
acknowledged: [pools.labels=kata] # Kata gives the pool an image of its own, and no scene runs it

scaleway:
  project: 11111111-1111-4111-8111-111111111111
  region: fr-par
  zones: [fr-par-1]

secrets:
  recipients:
    - age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8

talos:
  version: v1.14.1
  firstBootFirewall: false
  diskEncryption: true
  patches:
    all: [patches/common.yaml]

kubernetes:
  version: 1.36.3
  apiServer:
    auditPolicy: audit-policy.yaml

network:
  cidr: 172.16.0.0/22

backup: {enabled: false}
maintenance: {inCluster: false, repair: {rebootAfter: 15m, replaceAfter: 30m}}
store: {policy: false}

admin:
  cidrs: [198.51.100.7/32]
  sshKeys:
    - ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org

api:
  names: [k8s.staging.example.org]

controlPlane:
  count: 3
  type: PLAY2-NANO
  disk: {size: 20GB, iops: 5000}

pools:
  - name: system
    count: 2
    type: PLAY2-MICRO
    disk: {size: 40GB}
    labels: {role: system}
    extensions: [siderolabs/gvisor, siderolabs/kata-containers]

services:
  postgres:
    type: DB-DEV-S
    databases: [app]
    users:
      - name: app
        passwordVersion: 1
  buckets:
    - name: staging-app-example
      lifecycle:
        - {name: unfinished-uploads, abortDays: 7}
  registry:
    name: staging-example
  secrets:
    - name: app/session-key

addons:
  cilium:
    values: {hubble: {enabled: true, relay: {enabled: true}}}
  storage: {keepDeleted: never}
  metricsServer: {enabled: true}
  manifests:
    - {name: site, files: [manifests/site.yaml]}

dns:
  zone: example.org

edge:
  hosts:
    - {name: app.staging.example.org, service: web/site:80}

tenants:
  pools: [system]
  namespaces:
    - name: acme
