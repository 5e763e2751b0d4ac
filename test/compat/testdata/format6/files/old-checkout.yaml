apiVersion: bastide/v1
kind: Estate
name: kept
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets:
  recipients: [age1n3gtxsejkfnd8ve6t6utkfme247sgguzlt8zfa8znqd5jy7utafs4zrlj8]
talos: {version: v1.14.1}
kubernetes: {version: 1.34.3}
network: {cidr: 172.16.0.0/22}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO}
protected: true
pools:
  - {name: web, count: 1, type: PLAY2-MICRO, labels: {tier: web}}
  - {name: sandbox, count: 1, type: PLAY2-MICRO, extensions: [siderolabs/gvisor], taints: [{key: dedicated, value: tenants, effect: NoSchedule}]}
people:
  - {name: ines, role: admin, ageKey: age1eru64ap5tvhpnaf5ygt0jnrc06nzfhyw0w70q60fwhv4hgeu4dlqxkd8qw, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILspMMciw0GZMevj8YwLlwqqiFcU5OfAmLAt3A1nzCM/ }
  - {name: omar, role: admin, ageKey: age124500n4gg7mkxutzeevzty2cupswa2q7wd6hdy37zy40um6f3vfqr00stx, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEAE6UtD3mgHek52sfXTL9pyp5NixQkAaI0g1RpynU/2 }
  - {name: bob, role: operator, talos: true, ageKey: age173ka0v04kyw7h5tuhksp60zp2uv2nwzny7hyfmedgufuuu4da32qrn9zpv, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPRhDWMWhf6Lv3z+CANg0QPbLVJPUV6od5eqazz2I4my }
  - {name: ada, role: reader, ageKey: age1hhu297apwa7wcsw77y7a4w48dt642el43f6uk02qr9arl2czwduqzg46wy, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILVLsPF4+LhyNJs1Od5zn8zHsbaUmjOU9WdVX+BNpdTd }
  - {name: cleo, groups: [acme-devs], ageKey: age12f86a0q0n7ukket42j3egtl8wqx4jx6shc6kmswlpnhkw9x48dnq2vkwtl, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIP6Ae5+UBm83x/CiWRED3KBUhIM29PgBO73RGq5scEXG }
acknowledged: [controlPlane.count]
backup: {holdAddOns: true, volumes: true, postgres: true, points: {daily: 5, weekly: 3}, copies: {daily: 4, weekly: 2}}
store: {replica: {endpoint: "https://s3.example.net", region: eu-west-1, bucket: copies}}
services: {postgres: {type: DB-DEV-S, databases: [app], users: [{name: app}]}}
maintenance: {inCluster: true, pod: {every: 20s}}
addons:
  defaults: false
  cilium: {enabled: true}
  kubeletCertificates: {enabled: true}
  storage: {enabled: true, keepDeleted: 168h}
  cloudController: {enabled: true}
  manifests: [{name: site, files: [site.yaml]}]
tenants: {pools: [sandbox], quota: {storage: {scw-bssd: 20Gi}}, namespaces: [{name: acme}]}
dns: {zone: example.org}
edge: {hosts: [{name: app.example.org, service: web/site:80}]}
