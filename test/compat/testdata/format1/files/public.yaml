# A public estate: three control plane nodes and one server of Elastic Metal, which reach each other
# over public addresses. There is no gateway, load balancer or private network to pay for. Every field is
# explained in docs/estate-file.md.
#
#   bastide validate examples/public     what is wrong, offline
#   bastide rehearse examples/public     the whole life of it, on a simulated region
apiVersion: bastide/v1
kind: Estate
name: poc # nodes are called poc-cp-1, poc-edge-1, ...

scaleway:
  project: 11111111-1111-4111-8111-111111111111
  region: fr-par
  zones: [fr-par-1]

secrets:
  recipients: # age public keys of those who may decrypt secrets.age; make yours with age-keygen
    - age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8

talos:
  version: v1.14.1
  diskEncryption: true

kubernetes:
  version: 1.36.3

network:
  mode: public

admin: # from these addresses, talosctl and kubectl go straight to the nodes
  cidrs: [198.51.100.7/32]
  sshKeys: # they open the rescue system in which bastide writes Talos to the server's disk
    - ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org

dns: # in a zone that you have at Scaleway
  zone: example.org
  api: k8s-poc # one A record for each control plane node
  edge: edge # the nodes of the edge

edge: # ports 80 and 443 are open to everybody there, and nowhere else
  pools: [edge]

controlPlane:
  count: 3
  type: PLAY2-NANO
  disk: {size: 20GB, iops: 5000}

pools:
  - name: edge
    count: 1
    type: EM-A116X-SSD
    metal:
      disk: {path: /dev/sda} # this type has two disks that are alike
