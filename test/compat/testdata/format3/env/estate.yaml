apiVersion: bastide/v1
kind: Estate
name: kept
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets:
  recipients: [age1ujpc287qweg37lykupmmysq7ktl8raye4f59mxcqa7wrfyyfpetq0kse6n]
  values: {TOKEN: {}, PEM: {}}
talos: {version: v1.14.1}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO}
protected: true
pools: [{name: web, count: 1, type: PLAY2-NANO, labels: {tier: web}}]
addons: {defaults: false}
people:
  - {name: ines, role: admin, ageKey: age1h9hawralw2pqx5xecqazqxk0djn2wsvsz8fxzktzae9wftlxzq4svvwyat, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILspMMciw0GZMevj8YwLlwqqiFcU5OfAmLAt3A1nzCM/ }
  - {name: omar, role: admin, ageKey: age1lenlfzvfcxajmuar8lw855729te3xws0x409yvwr7ju5wl0jff5q29pj4s, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEAE6UtD3mgHek52sfXTL9pyp5NixQkAaI0g1RpynU/2 }
  - {name: bob, role: operator, talos: true, ageKey: age1hf9y7ynefnfj0lkxax9wk8aduged5kny33h3va30c7gd5wl55smq0zrzrm, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPRhDWMWhf6Lv3z+CANg0QPbLVJPUV6od5eqazz2I4my }
  - {name: ada, role: reader, ageKey: age10asjuxggysvj5we6rq6ev6u7njpuwv8p59v26uxn70ps5ntrmf7qlfhn3d, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILVLsPF4+LhyNJs1Od5zn8zHsbaUmjOU9WdVX+BNpdTd }
  - {name: cleo, groups: [acme-devs], ageKey: age1tjqzz7v6uzhfk5yuwn6jggkerdta8m8xksz7u6zmrknzcmj855zsnzsgjj, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIP6Ae5+UBm83x/CiWRED3KBUhIM29PgBO73RGq5scEXG }
acknowledged: [controlPlane.count]
maintenance: {repair: {rebootAfter: 1s, replaceAfter: 1h}, window: {days: [sat], start: "03:00"}, alerts: {webhook: "http://127.0.0.1:38299/hook"}}
