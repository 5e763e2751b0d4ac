# What a control plane node needs as a virtual machine of the simulated region.
machine:
  baseRuntimeSpecOverrides: # so that the maintenance pod trusts the region's certificates
    mounts:
      - {type: bind, source: /etc/ssl/certs/ca-certificates.crt, destination: /etc/pki/tls/certs/region.pem, options: [bind, ro]}
cluster: # an emulated processor misses the renewals of a lease
  controllerManager: {extraArgs: {leader-elect: "false"}}
  scheduler: {extraArgs: {leader-elect: "false"}}
