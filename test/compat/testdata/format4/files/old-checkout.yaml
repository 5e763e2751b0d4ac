apiVersion: bastide/v1
kind: Estate
name: kept
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets:
  recipients: [age1xrt54ym2v9fqe37pqnfws7uq924d06m2k2wz6k0g770t2n7pvppspkavql]
talos: {version: v1.14.1}
kubernetes: {version: 1.34.3}
network: {cidr: 172.16.0.0/22}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO}
protected: true
pools: [{name: web, count: 1, type: PLAY2-NANO, labels: {tier: web}}]
people:
  - {name: ines, role: admin, ageKey: age1nu75tp8vrsyhak5rcd76a5x4sr65mp6hll9n366dj889n07zvc9qka5t8x, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILspMMciw0GZMevj8YwLlwqqiFcU5OfAmLAt3A1nzCM/ }
  - {name: omar, role: admin, ageKey: age1wueu85sxjvz064r5jq3ycd86fsualea3v5nvlln8crkjrr048crq8zau4u, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEAE6UtD3mgHek52sfXTL9pyp5NixQkAaI0g1RpynU/2 }
  - {name: bob, role: operator, talos: true, ageKey: age1mgma53qj57k60ajyshk3fmh47exc95d4f9gx3u7zsjujw984zfgqgl2c02, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPRhDWMWhf6Lv3z+CANg0QPbLVJPUV6od5eqazz2I4my }
  - {name: ada, role: reader, ageKey: age1tcwqux2wxr5eklrysftuvy6csqu9zj947rc40f087vef7nl4ryqsw4efwj, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILVLsPF4+LhyNJs1Od5zn8zHsbaUmjOU9WdVX+BNpdTd }
  - {name: cleo, groups: [acme-devs], ageKey: age1jcsdf44seaxmsd9pe2mtct77psjv3lkdg48c48pdlkcyw5ddv47q59caun, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIP6Ae5+UBm83x/CiWRED3KBUhIM29PgBO73RGq5scEXG }
acknowledged: [controlPlane.count]
addons: {defaults: false, storage: {enabled: true}, cloudController: {enabled: true}}
backup: {volumes: true, postgres: true, copies: {}}
store: {replica: {endpoint: "https://s3.example.net", region: eu-west-1, bucket: copies}}
services: {postgres: {type: DB-DEV-S, databases: [app], users: [{name: app}]}}
