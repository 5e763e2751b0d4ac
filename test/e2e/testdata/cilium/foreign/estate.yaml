apiVersion: bastide/v1
kind: Estate
name: net
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {patches: {all: [all.yaml], controlPlane: [control.yaml]}, diskEncryption: false, version: v1.13.5}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
backup: {enabled: false}
maintenance: {inCluster: false, snapshots: false, defragment: false}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO, disk: {size: 20GB, iops: 5000}}
pools: [{name: worker, count: 1, type: PLAY2-NANO, disk: {size: 20GB}, extensions: [siderolabs/gvisor]}]
addons:
  defaults: false
  cloudController: {enabled: true}
