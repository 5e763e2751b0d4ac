apiVersion: bastide/v1
kind: Estate
name: staging
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {firstBootFirewall: false, version: v1.14.0, diskEncryption: true}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
backup: {enabled: false}
maintenance: {inCluster: false, snapshots: false, defragment: false}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane:
  count: 5
  type: PLAY2-NANO
pools:
  - name: web
    count: 20
    type: PLAY2-MICRO
addons:
  defaults: false
