# yaml-language-server: $schema=estate.schema.json
#
# The line above lets your editor explain and complete every field.
# After a change, run bastide validate, rehearse or plan with this folder.
apiVersion: bastide/v1
kind: Estate
name: kept # nodes and resources are named after it, so it cannot change later
acknowledged: [controlPlane.count] # with one control plane node, its loss means a restore from a backup

scaleway: # these settings override SCW_* variables and the scw configuration
  project: 11111111-1111-4111-8111-111111111111
  region: fr-par
  zones:
    - fr-par-1

secrets:
  recipients: # who can decrypt secrets.age; this is the public key of age.key
    - age1qn3ljq7hdw0phtt4y943p7mxd6u28tv58w8kf890n8ekq56nc9cqjrhlme
#  values: {ALERTS_URL: {}, HEARTBEAT_URL: {}} # store each with bastide secrets set

talos:
  version: v1.14.9 # bastide upgrade changes the versions of a running cluster
  diskEncryption: true
  firstBootFirewall: true
  workloadIsolation: true # pods cannot reach Talos's own processes

kubernetes:
  version: 1.36.3

network: # it cannot change later
  mode: private # no node has a public address; you connect by SSH through the gateway
  cidr: 172.16.0.0/22
  vpc: 2e306bad-21e8-4b2a-924d-59f30d78f211
  preferPrivateRoute: true # nodes use the gateway even if they get a second default route
  pods: 10.244.0.0/16
  services: 10.96.0.0/12

admin:
  cidrs: # admin access is limited to these addresses
    - 198.51.100.7/32
  sshKeys: # public keys or their paths; to give colleagues roles, add a people section
    - ssh.key.pub

controlPlane:
  count: 1 # with three, the cluster survives the loss of one
  type: PLAY2-NANO
  disk: {size: 20GB, iops: 5000}

pools: # workers, which run your applications
  - name: web
    count: 1
    type: PLAY2-MICRO
    disk: {size: 40GB, iops: 5000}

addons:
  defaults: false # the cluster gets only what is listed here
  kubeletCertificates: {enabled: true} # kubelets get certificates signed by the cluster

# The estate's bucket gets an encrypted etcd snapshot every six hours, and a copy of
# secrets.age.
