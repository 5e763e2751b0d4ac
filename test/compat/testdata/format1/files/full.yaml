apiVersion: bastide/v1
kind: Estate
name: staging
scaleway:
  project: 11111111-1111-4111-8111-111111111111
  region: fr-par
  zones: [fr-par-1]
secrets:
  recipients:
    - age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8
    - age1j49v4lzp8e66dgsc644cd6f7fky990agug9dhdux3ca2j6wu944sqsuhm6
store:
  bucket: staging-estate-1
  replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: staging-copies}
talos:
  version: v1.13.5
  extensions: [siderolabs/gvisor, siderolabs/kata-containers]
  snapshot: 22222222-2222-4222-8222-222222222222
  patches:
    all: [patches/common.yaml]
    controlPlane: [patches/common.yaml]
    workers: [patches/common.yaml]
    pools:
      system: [patches/common.yaml]
    nodes:
      staging-system-2: [patches/common.yaml]
kubernetes:
  version: 1.36.3
  apiServer:
    extraArgs:
      profiling: "false"
      default-not-ready-toleration-seconds: "60"
    auditPolicy: audit-policy.yaml
  etcd:
    quota: 4GiB
    extraArgs:
      election-timeout: "2000"
  kubelet:
    extraArgs:
      rotate-server-certificates: "true"
    extraConfig:
      maxPods: 150
      serializeImagePulls: false
      evictionHard:
        memory.available: 200Mi
      allowedUnsafeSysctls: [net.core.somaxconn]
  admission:
    - name: PodSecurity
      configuration: pod-security.yaml
network:
  mode: private
  cidr: 172.16.0.0/22
  pods: 10.244.0.0/16
  services: 10.96.0.0/12
  edgeAddress: reserved
  gateway:
    type: VPC-GW-M
admin:
  cidrs:
    - 198.51.100.7/32
    - 203.0.113.0/24
  door: bastion
  sshKeys:
    - ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org
    - keys/second.pub
api:
  loadBalancer: LB-GP-M
  names: [k8s.staging.example.org, k8s]
controlPlane:
  count: 3
  type: PLAY2-NANO
  disk:
    size: 20GB
    iops: 15000
  ephemeral:
    size: 30GB
    iops: 15000
  labels:
    tier: control
pools:
  - name: system
    count: 2
    type: PLAY2-MICRO
    disk:
      size: 40GB
      iops: 5000
    labels:
      role: system
      example.org/team: platform
  - name: batch
    count: 0
    type: PRO2-XXS
    disk:
      size: 5GB
    ephemeral:
      size: 200GB
      iops: 15000
    taints:
      - key: dedicated
        value: batch
        effect: NoSchedule
addons:
  gateway: {enabled: false, version: v1.6.3}
  manifests:
    - {name: monitoring, files: [https://example.org/install.yaml]}
  charts:
    - name: edge
      namespace: edge
      repository: https://traefik.github.io/charts
      chart: traefik
      version: 41.3.0
      digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
      values:
        deployment: {replicas: 2}
gitops:
  repository: git@github.com:example/platform.git
  path: clusters/staging
  revision: main
  credentials: staging-platform
  passwordVersion: 2
  version: 10.8.0
  values:
    server: {replicas: 2}
services:
  postgres:
    engine: PostgreSQL-16
    type: DB-DEV-S
    highAvailability: false
    volume:
      size: 20GB
      iops: 15000
    backup:
      everyHours: 12
      keepDays: 14
      disabled: false
    settings:
      max_connections: "200"
    databases: [app, reports]
    users:
      - name: owner
        admin: true
      - name: app
        passwordVersion: 2
        privileges:
          app: readwrite
          reports: readonly
  buckets:
    - name: staging-app
      versioning: enabled
      tags:
        team: platform
      lifecycle:
        - name: old-logs
          prefix: logs/
          expireDays: 30
          oldVersionDays: 7
          abortDays: 1
      cors:
        - origins: [https://app.example.org]
          methods: [GET, PUT]
          headers: ["*"]
          exposeHeaders: [ETag]
          maxAgeSeconds: 600
  registry:
    name: staging
    description: images of the platform
    public: false
  secrets:
    - name: app/session-key
      type: opaque
      tags: [team-platform]
      protected: true
dns:
  zone: example.org
  api: k8s.staging
  edge: edge
  ttl: 300
backup:
  etcd:
    every: 4h
    keep: {last: 12, daily: 14, weekly: 8}
    key: staging-backup
