# Values for the chart kube-prometheus-stack. docs/monitoring.md shows how to install it.

# Prometheus cannot reach these four, so their alerts would fire for ever. Cilium replaces kube-proxy.
kubeProxy: {enabled: false}
kubeEtcd: {enabled: false}
kubeScheduler: {enabled: false}
kubeControllerManager: {enabled: false}

# The firewall closes the nodes' port 9100. On the pod network, the exporter needs no open port.
prometheus-node-exporter: {hostNetwork: false}

# bastide's commands use certificates that last one day, which this alert would report as critical.
defaultRules:
  disabled: {KubeClientCertificateExpiration: true}

prometheus:
  prometheusSpec:
    # Use the monitors and rules of your other charts and manifests too.
    serviceMonitorSelectorNilUsesHelmValues: false
    podMonitorSelectorNilUsesHelmValues: false
    ruleSelectorNilUsesHelmValues: false

    retention: 10d
    retentionSize: 15GB # the rest of the volume is room for compaction
    storageSpec:
      volumeClaimTemplate:
        metadata:
          annotations: {bastide/backup: "false"} # restore points and off-site copies skip the metrics
        spec:
          accessModes: [ReadWriteOnce]
          resources: {requests: {storage: 20Gi}}
