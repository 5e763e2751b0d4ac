apiVersion: bastide/v1
kind: Estate
name: kept
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets:
  recipients: [age1trlrpwd0zp37xgalyd6yc764ytav8y95580mcxtuxsg2faczqdlsyywtqr]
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
  - {name: ines, role: admin, ageKey: age1ykesztajcldvasl3lq32ny27zseulcetdjemxhtal594037uxdgsjgtwee, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILspMMciw0GZMevj8YwLlwqqiFcU5OfAmLAt3A1nzCM/ }
  - {name: omar, role: admin, ageKey: age1f0w74djupq92l9367p28p94u6k4ewl84majupyylxsqu8rzfsppqf2qc8q, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEAE6UtD3mgHek52sfXTL9pyp5NixQkAaI0g1RpynU/2 }
  - {name: bob, role: operator, talos: true, ageKey: age1v746jvscx00vj2c6uf7sdf6xm06kmfp7d5n32kgyzfqzygar0cvq0tp8m6, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPRhDWMWhf6Lv3z+CANg0QPbLVJPUV6od5eqazz2I4my }
  - {name: ada, role: reader, ageKey: age1w4sjqrlwajyha7e3marxy4lwfd52ceg0h6e3hlvqywkevsm7yugss4gl0l, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILVLsPF4+LhyNJs1Od5zn8zHsbaUmjOU9WdVX+BNpdTd }
  - {name: cleo, groups: [acme-devs], ageKey: age1njx3skgwhguqt38ff3fmdkhphfdy4qgvwjfthhxvcdqj5h9g6ezqan7uy8, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIP6Ae5+UBm83x/CiWRED3KBUhIM29PgBO73RGq5scEXG }
acknowledged: [controlPlane.count]
addons: {defaults: false, storage: {enabled: true}, cloudController: {enabled: true}}
backup: {volumes: true, postgres: true, points: {daily: 5, weekly: 3}, copies: {daily: 4, weekly: 2}}
store: {replica: {endpoint: "https://s3.example.net", region: eu-west-1, bucket: copies}}
services: {postgres: {type: DB-DEV-S, databases: [app], users: [{name: app}]}}
maintenance: {inCluster: true}
