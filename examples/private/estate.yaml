# A private estate: three control plane nodes, two workers and a node for tenants, without public
# addresses, behind one gateway. Every field is explained in docs/estate-file.md.
#
#   bastide validate examples/private     what is wrong, offline
#   bastide rehearse examples/private     the whole life of it, on a simulated region
#   bastide schema > estate.schema.json   for your editor, with "# yaml-language-server: $schema=estate.schema.json" as the first line
apiVersion: bastide/v1
kind: Estate
name: staging # nodes are called staging-cp-1, staging-system-1, ...

scaleway: # these win over SCW_* variables and the scw configuration file
  project: 11111111-1111-4111-8111-111111111111
  region: fr-par
  zones: [fr-par-1]

secrets:
  recipients: # age public keys of those who may decrypt secrets.age; see bastide secrets keygen
    - age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8

talos:
  version: v1.14.9
  patches:
    all: [patches/common.yaml]

kubernetes:
  version: 1.36.8
  apiServer:
    auditPolicy: audit-policy.yaml

network: # pods get 10.244.0.0/16 and services 10.96.0.0/12 unless you say otherwise
  cidr: 172.16.0.0/22 # cannot be resized later

admin: # the only way in: SSH to the gateway, from these addresses, with these keys
  cidrs: [198.51.100.7/32]
  sshKeys:
    - ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org

api:
  names: [k8s.staging.example.org]

controlPlane: # odd, so that etcd keeps a majority when one is lost
  count: 3
  type: PLAY2-NANO
  disk: {size: 20GB, iops: 5000}

pools:
  - name: system
    count: 2
    type: PLAY2-MICRO
    disk: {size: 40GB}
    labels: {role: system}
  - name: sandbox # for tenants
    count: 1
    type: PLAY2-MICRO
    disk: {size: 40GB}
    extensions: [siderolabs/gvisor] # only in this pool's image
    taints: [{key: dedicated, value: tenants, effect: NoSchedule}] # keeps the proxy and your own pods away

services: # all optional; nothing of them is open to the world
  postgres: # reachable from the private network only
    type: DB-DEV-S
    databases: [app]
    users:
      - name: app
        passwordVersion: 1 # raise it, and up rotates the password in the database and in Secret Manager
  buckets:
    - name: staging-app-example # bucket names are unique among all customers
      lifecycle:
        - {name: unfinished-uploads, abortDays: 7}
  registry:
    name: staging-example # so are the registry's
  secrets: # containers only: what is in them is yours
    - name: app/session-key

addons: # docs/add-ons.md; Cilium, load balancers, volumes, gVisor and kubelets' certificates are on by default
  cilium:
    values: {hubble: {enabled: true, relay: {enabled: true}}} # see which pods talk to each other
  metricsServer: {enabled: true} # for kubectl top
  manifests:
    - {name: site, files: [manifests/site.yaml]}

dns: # a zone that you have at Scaleway
  zone: example.org

edge: # docs/https.md; each host gets a DNS record and a certificate, behind one load balancer
  hosts:
    - {name: app.staging.example.org, service: web/site:80}

maintenance: # docs/upkeep.md; what bastide maintain may do; try it with bastide rehearse examples/private --fault a-bad-night
  repair: {rebootAfter: 5m, releaseAfter: 10m, replaceAfter: 30m}

tenants: # docs/tenants.md; their pods run in gVisor, and reach only each other, DNS and the internet
  pools: [sandbox]
  quota: {cpu: 2, memory: 3Gi, ephemeralStorage: 6Gi, pods: 20, storage: {scw-bssd: 20Gi}} # for each tenant
  defaultLimits: {cpu: 250m, memory: 256Mi, ephemeralStorage: 512Mi} # for a container that names none
  namespaces:
    - name: acme
