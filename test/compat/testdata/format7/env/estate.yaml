# yaml-language-server: $schema=estate.schema.json
#
# The line above lets your editor explain and complete every field.
# After a change, run bastide validate, rehearse or plan with this folder.
apiVersion: bastide/v1
kind: Estate
name: kept # nodes and resources are named after it, so it cannot change later

scaleway: # these settings override SCW_* variables and the scw configuration
  project: 11111111-1111-4111-8111-111111111111 # PLACEHOLDER: write an ID from "scw account project list"
  region: fr-par
  zones:
    - fr-par-1

secrets:
  recipients: # who can decrypt secrets.age; this is the public key of age.key
    - age1f48k6fusehrj3jekdlaeg58s6vjdzxaptayfuk4yxpn369e5f5qsqm8uhn
#  values: {ALERTS_URL: {}, HEARTBEAT_URL: {}} # store each with bastide secrets set

talos:
  version: v1.14.9 # bastide upgrade changes the versions of a running cluster
  diskEncryption: true
  workloadIsolation: true # pods cannot reach Talos's own processes
  firstBootFirewall: true # no pod can configure a new node

kubernetes:
  version: 1.36.3

network: # it cannot change later
  mode: private # no node has a public address; you connect by SSH through the gateway
  cidr: 172.16.0.0/22
  preferPrivateRoute: true # nodes use the gateway even if they get a second default route
  pods: 10.244.0.0/16
  services: 10.96.0.0/12

admin:
  talosApi: onDemand
  cidrs: # admin access is limited to these addresses
    - 198.51.100.7/32
  sshKeys: # public keys or their paths; to give colleagues roles, add a people section
    - ssh.key.pub
    - ~/kept.pub

controlPlane:
  count: 1 # with three, the cluster survives the loss of one
  type: PLAY2-NANO
  disk: {size: 20GB, iops: 5000}
  workloads: true # these nodes run your applications

#pools: [{name: web, count: 1, type: PLAY2-MICRO}] # workers, when you need more room

addons:
  defaults: false # the cluster gets only what is listed here
  cilium: {enabled: true, version: 1.20.5} # the pod network; it cannot be disabled later
  kubeletCertificates: {enabled: true} # kubelets get certificates signed by the cluster
  cloudController: {enabled: true, prefix: kept-service-} # load balancers for Services
  storage: {enabled: true, keepDeleted: 7d} # volumes for pods; a deleted one is kept for up to a week
  certManager: {version: v1.21.3} # installed if you set edge.hosts or enabled: true
  metricsServer: {enabled: true, version: 3.13.0} # for kubectl top and HorizontalPodAutoscalers

# The estate's bucket gets an encrypted etcd snapshot every six hours, and a copy of
# secrets.age.
backup:
  holdAddOns: true # a restore does not apply a newer release of your applications
  volumes: true # also a daily restore point of all volumes
#  postgres: true # with services.postgres: restore points include its databases
  points: {daily: 4, weekly: 3} # restore points to keep; bastide plan shows their price

# What bastide maintain is allowed to do.
maintenance:
  inCluster: true # a pod runs it every five minutes, and takes the restore points
  snapshots: true # verify the newest etcd snapshot, and delete old ones
  defragment: true # defragment etcd when that frees enough space
#  window: {days: [sat], start: "03:00", timeZone: Europe/Paris} # for upgrades that this file asks for
#  alerts: {webhook: "${ALERTS_URL}", heartbeat: "${HEARTBEAT_URL}"} # with secrets.values above

#dns: {zone: example.org}
#edge:
#  traefik: {version: v3.7.23}
#  ingress: true # serve Ingress objects for these hosts
#  hosts: [{name: app.example.org, service: web/site:80}] # served with HTTPS

#services:
#  postgres: {type: DB-DEV-S, encrypted: true, databases: [app], users: [{name: app}]}

people:
  - {name: ada, role: reader, ageKey: age1hhu297apwa7wcsw77y7a4w48dt642el43f6uk02qr9arl2czwduqzg46wy, sshKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILVLsPF4+LhyNJs1Od5zn8zHsbaUmjOU9WdVX+BNpdTd }
