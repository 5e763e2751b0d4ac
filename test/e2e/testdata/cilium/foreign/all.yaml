apiVersion: v1alpha1
kind: NetworkRuleConfig
name: own-tunnel
portSelector: {ports: [8472], protocol: udp}
ingress: [{subnet: 172.16.0.0/22}]
