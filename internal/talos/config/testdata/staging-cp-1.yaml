version: v1alpha1
debug: false
persist: true
machine:
    type: controlplane
    token: '******'
    ca:
        crt: (of the bundle)
        key: '******'
    certSANs:
        - 127.0.0.1
        - 172.16.0.3
        - 172.16.0.4
        - 203.0.113.7
        - k8s.staging.example.org
    kubelet:
        image: ghcr.io/siderolabs/kubelet:v1.36.3
        extraArgs:
            v: "2"
        extraConfig:
            maxPods: 200
        defaultRuntimeSeccompProfileEnabled: true
        nodeIP:
            validSubnets:
                - 172.16.0.0/22
        disableManifestsDirectory: true
    install:
        diskSelector:
            size: '>= 1GB'
        image: factory.talos.dev/metal-installer/bc9d9abefb95508722f49374f968a9d82cc186057a71ea9345d168a7672a5a9a:v1.13.5
        wipe: false
        grubUseUKICmdline: true
    features:
        diskQuotaSupport: true
        kubePrism:
            enabled: true
            port: 7445
        hostDNS:
            enabled: true
            forwardKubeDNSToHost: true
    nodeLabels:
        node.kubernetes.io/exclude-from-external-load-balancers: ""
cluster:
    id: (of the bundle)
    secret: '******'
    controlPlane:
        endpoint: https://172.16.0.3:6443
    clusterName: staging
    network:
        dnsDomain: cluster.local
        podSubnets:
            - 10.244.0.0/16
        serviceSubnets:
            - 10.96.0.0/12
    token: '******'
    secretboxEncryptionSecret: '******'
    ca:
        crt: (of the bundle)
        key: '******'
    aggregatorCA:
        crt: (of the bundle)
        key: '******'
    serviceAccount:
        key: '******'
    apiServer:
        image: registry.k8s.io/kube-apiserver:v1.36.3
        extraArgs:
            goaway-chance: "0.001"
        certSANs:
            - 127.0.0.1
            - 172.16.0.3
            - 203.0.113.7
            - k8s.staging.example.org
        admissionControl:
            - name: PodSecurity
              configuration:
                apiVersion: pod-security.admission.config.k8s.io/v1
                defaults:
                    enforce: restricted
                kind: PodSecurityConfiguration
            - name: EventRateLimit
              configuration:
                apiVersion: eventratelimit.admission.k8s.io/v1alpha1
                kind: Configuration
                limits:
                    - burst: 100
                      qps: 50
                      type: Server
        auditPolicy:
            apiVersion: audit.k8s.io/v1
            kind: Policy
            rules:
                - level: None
    controllerManager:
        image: registry.k8s.io/kube-controller-manager:v1.36.3
    proxy:
        image: registry.k8s.io/kube-proxy:v1.36.3
    scheduler:
        image: registry.k8s.io/kube-scheduler:v1.36.3
    discovery:
        enabled: false
        registries:
            kubernetes:
                disabled: true
            service:
                disabled: true
    etcd:
        ca:
            crt: (of the bundle)
            key: '******'
        extraArgs:
            auto-compaction-retention: 1h
            quota-backend-bytes: "4294967296"
        advertisedSubnets:
            - 172.16.0.0/22
    allowSchedulingOnControlPlanes: false
---
apiVersion: v1alpha1
kind: HostnameConfig
hostname: staging-cp-1
---
apiVersion: v1alpha1
kind: NetworkDefaultActionConfig
ingress: block
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: bastide-apid
portSelector:
    ports:
        - 50000
    protocol: tcp
ingress:
    - subnet: 172.16.0.0/22
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: bastide-etcd
portSelector:
    ports:
        - 2379-2380
    protocol: tcp
ingress:
    - subnet: 172.16.0.4/32
    - subnet: 172.16.0.5/32
    - subnet: 172.16.0.6/32
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: bastide-kube-apiserver
portSelector:
    ports:
        - 6443
    protocol: tcp
ingress:
    - subnet: 172.16.0.0/22
    - subnet: 10.244.0.0/16
    - subnet: 100.64.0.0/10
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: bastide-kubelet
portSelector:
    ports:
        - 10250
    protocol: tcp
ingress:
    - subnet: 172.16.0.0/22
    - subnet: 10.244.0.0/16
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: bastide-trustd
portSelector:
    ports:
        - 50001
    protocol: tcp
ingress:
    - subnet: 172.16.0.0/22
    - subnet: 100.64.0.0/10
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: bastide-vxlan
portSelector:
    ports:
        - 4789
    protocol: udp
ingress:
    - subnet: 172.16.0.0/22
---
apiVersion: v1alpha1
kind: VolumeConfig
name: EPHEMERAL
provisioning:
    diskSelector:
        match: system_disk
    grow: true
    minSize: 3932MiB
