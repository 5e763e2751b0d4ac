version: v1alpha1
debug: false
persist: true
machine:
    type: worker
    token: '******'
    ca:
        crt: (of the bundle)
        key: ""
    certSANs:
        - 127.0.0.1
        - 172.16.0.3
        - 172.16.0.8
        - 203.0.113.7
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
        role: system
    nodeTaints:
        dedicated: system:NoSchedule
        slow: NoExecute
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
    ca:
        crt: (of the bundle)
        key: ""
    discovery:
        enabled: false
        registries:
            kubernetes:
                disabled: true
            service:
                disabled: true
---
apiVersion: v1alpha1
kind: HostnameConfig
hostname: staging-system-2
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
        match: disk.size >= 54u * GB && disk.size <= 66u * GB && !system_disk && !disk.cdrom
    grow: true
    minSize: 41007MiB
