# Objects with what charts have: empty values, lists of each kind, quantities, and fields that get defaults.
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, labels: {app: web}, annotations: null}
data: {color: blue, status: new, empty: ""}
---
apiVersion: v1
kind: Secret
metadata: {name: token, labels: {}}
data: {one: b25l, two: dHdv}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web, tier: front}
  ports: [{name: http, port: 80}, {name: dns, port: 53, protocol: UDP}, {name: dns-tcp, port: 53, targetPort: dns}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, labels: {app: web}}
spec:
  replicas: 0
  strategy: {}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}, annotations: {}, creationTimestamp: null}
    spec:
      hostNetwork: false
      nodeSelector: {disk: ssd, role: web}
      tolerations: [{key: a, operator: Exists}, {key: b, value: "", effect: NoSchedule}]
      imagePullSecrets: []
      volumes: [{name: tmp, emptyDir: {}}, {name: settings, configMap: {name: settings, items: [{key: color, path: color}]}}]
      containers:
        - name: web
          image: example.org/web:1
          args: [one, two]
          env: [{name: A, value: "1"}, {name: B, value: ""}, {name: C, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          ports: [{containerPort: 80}, {containerPort: 53, protocol: UDP}]
          resources: {requests: {cpu: 0.5, memory: 1024Mi}}
          volumeMounts: [{name: tmp, mountPath: /tmp, readOnly: false}]
        - {name: side, image: "example.org/side:1", resources: {}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store}
spec:
  replicas: 0
  selector: {matchLabels: {app: store}}
  template:
    metadata: {labels: {app: store}}
    spec: {containers: [{name: store, image: "example.org/store:1"}]}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: reader}
rules: [{apiGroups: [""], resources: [pods, services], verbs: [get, list]}, {apiGroups: [apps], resources: [deployments], verbs: [get]}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec: {podSelector: {}, ingress: [{ports: [{port: 80}, {port: 53, protocol: UDP}]}]}
---
apiVersion: applied.example.org/v1
kind: Widget
metadata: {name: first}
spec: {size: 1, ratio: 0.5, tags: [a, b], parts: [{name: a, count: 1}, {name: b}], whole: {a: b, c: d}, free: {list: [{a: 1}], map: {a: b}}}
