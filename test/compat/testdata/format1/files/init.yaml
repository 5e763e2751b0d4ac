# yaml-language-server: $schema=estate.schema.json
#
# The line above lets your editor explain and complete every field.
# After a change, run bastide validate, rehearse or plan with this folder.
apiVersion: bastide/v1
kind: Estate
name: demo # nodes and resources are named after it, so it cannot change later

scaleway: # these win over SCW_* variables and the configuration of scw
  project: 00000000-0000-4000-8000-000000000000 # PLACEHOLDER: write an ID from "scw account project list"
  region: fr-par
  zones:
    - fr-par-1

secrets:
  recipients: # who may decrypt secrets.age; this is the public half of age.key
    - age180y4v5s8ztp7dalmnqx0a960hcau8htlefqs0ry38ekltx9pdphs637nm4

talos:
  version: v1.14.1 # bastide upgrade changes the versions of a running cluster
  diskEncryption: true

kubernetes:
  version: 1.36.3

network: # it cannot change later
  mode: private # no node has a public address; you come in by SSH through the gateway
  cidr: 172.16.0.0/22

admin:
  cidrs: # only these addresses may come in
    - 192.0.2.0/32 # PLACEHOLDER: write your public IP address
  sshKeys: # public keys, or their files
    - ssh.key.pub

controlPlane:
  count: 3 # with three, the cluster survives the loss of one
  type: PLAY2-NANO

pools: # workers, which run your applications
  - name: web
    count: 2
    type: PLAY2-MICRO

# The cluster comes with Cilium, load balancers and volumes. For more, remove the "#" before these lines:

#backup: {} # an encrypted snapshot of etcd every six hours

#addons:
#  metricsServer: {enabled: true} # for kubectl top
#  certManager: {enabled: true} # certificates for your applications

#services:
#  postgres: {type: DB-DEV-S, databases: [app], users: [{name: app}]}
