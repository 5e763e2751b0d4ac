apiVersion: bastide/v1
kind: Estate
name: kept
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets:
  recipients: [age1297pac4zpahv7rjp7ehtzn050ge4nj0t9k4wuyesrfg3lzeq3yms5dezdc]
  values: {TOKEN: {}, PEM: {}}
talos: {version: v1.14.1}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO}
protected: true
pools: [{name: web, count: 1, type: PLAY2-NANO, labels: {tier: front}}]
addons: {defaults: false}
people:
  - {name: ines, role: admin, ageKey: age1x25z9jhkcsx62snymz75zh8k97r9s3n7n0ysyy8suhpt006kk4eshweq42, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILspMMciw0GZMevj8YwLlwqqiFcU5OfAmLAt3A1nzCM/ }
  - {name: ada, role: reader, ageKey: age19vuaa05h792rss5t664ukuksde9athen6tjzeh2sxe9gjs8m95uqg3atvm, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILVLsPF4+LhyNJs1Od5zn8zHsbaUmjOU9WdVX+BNpdTd }
  - {name: bob, role: operator, talos: false, ageKey: age19cjepepwxr02gy0y8xke6zcjgexags9yp20r05l46szf25yddc9smymx8q, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPRhDWMWhf6Lv3z+CANg0QPbLVJPUV6od5eqazz2I4my }
  - {name: cleo, groups: [acme-devs], ageKey: age1mgazxsde3z3njwwhuvuaj7mvua4n6zvd62sdnyp9t58eely5wyms34wsym, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIP6Ae5+UBm83x/CiWRED3KBUhIM29PgBO73RGq5scEXG }
maintenance: {repair: {rebootAfter: 1s, replaceAfter: 2s}, alerts: {webhook: "http://127.0.0.1:38299/hook"}}
