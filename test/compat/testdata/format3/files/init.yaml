# yaml-language-server: $schema=estate.schema.json
#
# The line above lets your editor explain and complete every field.
# After a change, run bastide validate, rehearse or plan with this folder.
apiVersion: bastide/v1
kind: Estate
name: tenants # nodes and resources are named after it, so it cannot change later

scaleway: # these win over SCW_* variables and the configuration of scw
  project: 11111111-1111-4111-8111-111111111111
  region: fr-par
  zones:
    - fr-par-1

secrets:
  recipients: # who may decrypt secrets.age; this is the public half of age.key
    - age1zlvh4u6pzsvnxz48pl32n4rk609e3kpad6cswhvywwzkclrxrp8q7qt2f4

talos:
  version: v1.14.1 # bastide upgrade changes the versions of a running cluster
  diskEncryption: true
  workloadIsolation: true # pods cannot reach Talos's own processes
  firstBootFirewall: true # no pod can configure a new node

kubernetes:
  version: 1.36.3

network: # it cannot change later
  mode: private # no node has a public address; you come in by SSH through the gateway
  cidr: 172.16.0.0/22
  pods: 10.244.0.0/16
  services: 10.96.0.0/12

admin:
  cidrs: # only these addresses may come in
    - 198.51.100.7/32
  sshKeys: # public keys, or their files; people gives colleagues names and roles
    - ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEAE6UtD3mgHek52sfXTL9pyp5NixQkAaI0g1RpynU/2 admin@example.org

controlPlane:
  count: 3 # with three, the cluster survives the loss of one
  type: PLAY2-NANO
  disk: {size: 20GB, iops: 5000}

pools: # workers, which run your applications
  - name: web
    count: 2
    type: PLAY2-MICRO
    disk: {size: 20GB, iops: 5000}
  - name: sandbox
    count: 1
    type: PLAY2-MICRO
    disk: {size: 20GB, iops: 5000}
    extensions: [siderolabs/gvisor]
    taints: [{key: dedicated, value: tenants, effect: NoSchedule}] # keeps your own pods away

tenants: # their pods run in gVisor, and reach only each other, DNS and the internet
  pools: [sandbox]
  drainTimeout: 5m # how long their pods may delay the drain of a node
  quota: # the most that each tenant may use
    cpu: 2
    memory: 3GiB
    ephemeralStorage: 6GiB # of the node's disk
    pods: 20
    storage: {scw-bssd: 20GiB} # by storage class; other classes give nothing
  defaultLimits: {cpu: 250m, memory: 256MiB, ephemeralStorage: 512MiB} # for containers that set none
  namespaces:
    - name: acme # add people: [NAME] or groups: [NAME] for those who work there

dns:
  zone: example.org # it has to exist at Scaleway

edge:
  hosts: # each gets a DNS record and a certificate
    - name: app.example.org # add service: NAMESPACE/NAME:PORT, or write an HTTPRoute

addons:
  defaults: false # the cluster gets only what is listed here
  cilium: {enabled: true, version: 1.20.5} # the network of pods; it cannot be switched off later
  kubeletCertificates: {enabled: true} # the cluster signs them
  cloudController: {enabled: true, prefix: tenants-service-} # load balancers for Services
  storage: {enabled: true} # volumes for pods
# For more, remove the "#" before these lines:
#  metricsServer: {enabled: true} # for kubectl top
#  certManager: {enabled: true} # certificates for your applications

# The estate's bucket gets an encrypted snapshot of etcd every six hours, and a copy of
# secrets.age.
backup: {}

# What bastide maintain may do. Run it every few minutes, from cron or with --every.
maintenance:
  snapshots: true # check the newest, and delete old ones
  defragment: true # when that pays
#  repair: {rebootAfter: 15m, replaceAfter: 30m} # dead workers
#  window: {days: [sat], start: "03:00", timeZone: Europe/Paris} # for upgrades that this file asks for
#  alerts: {webhook: $ALERT_WEBHOOK}

#services:
#  postgres: {type: DB-DEV-S, encrypted: true, databases: [app], users: [{name: app}]}
