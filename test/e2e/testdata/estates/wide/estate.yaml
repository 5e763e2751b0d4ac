# What the examples lack, for the export to OpenTofu.
apiVersion: bastide/v1
kind: Estate
name: wide
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {diskEncryption: false, version: v1.14.1, snapshot: my-talos}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22, edgeAddress: reserved}
backup: {enabled: false}
maintenance: {inCluster: false, snapshots: false, defragment: false}
store: {policy: false}
admin:
  cidrs: [198.51.100.7/32, 203.0.113.0/24]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO}
pools:
  - {name: far, count: 1, type: PLAY2-NANO, zones: [fr-par-2], ephemeral: {size: 30GB}}
  - {name: metal, count: 1, type: EM-A116X-SSD, metal: {disk: {path: /dev/sda}}}
services:
  postgres:
    type: DB-DEV-S
    highAvailability: true
    backup: {disabled: true}
    settings: {max_connections: "150"}
    databases: [app, reports]
    users: [{name: app, admin: true}, {name: reader, passwordVersion: 3, privileges: {reports: readonly}}]
  buckets:
    - {name: wide-plain, versioning: disabled}
    - name: wide-files
      tags: {team: shop}
      lifecycle: [{name: old, prefix: logs/, expireDays: 30, oldVersionDays: 7}, {name: aborted, abortDays: 2}]
      cors: [{origins: ["https://b.example.org", "https://a.example.org"], methods: [PUT, GET], headers: ["*"], maxAgeSeconds: 60}]
  registry: {name: wide-images, public: true, description: 'été "${file("x")}" $${a} %{if} %%{b} $%{c} $$ \n'}
  secrets: [{name: app/key, protected: true, tags: [b, a]}, {name: app-key, type: key_value}, {name: 2fa}]
dns: {zone: Example.org., api: "@", edge: "*.shop"}
addons: {defaults: false}
