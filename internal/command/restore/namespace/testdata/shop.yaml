apiVersion: v1
kind: Secret
metadata: {name: orders, annotations: {copy: open sesame}}
stringData: {password: open sesame}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: robot}}
---
apiVersion: v1
kind: Secret
metadata: {name: token, annotations: {kubernetes.io/service-account.name: robot}}
type: kubernetes.io/service-account-token
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: result}, data: {rows: "3"}}
---
{apiVersion: v1, kind: Service, metadata: {name: headless}, spec: {clusterIP: None, selector: {app: web}}}
---
apiVersion: v1
kind: Service
metadata: {name: taken}
spec: {type: LoadBalancer, ports: [{port: 80, nodePort: 30001}]}
---
apiVersion: v1
kind: Service
metadata: {name: free, annotations: {service.beta.kubernetes.io/scw-loadbalancer-id: stays}}
spec: {type: LoadBalancer, ports: [{port: 80, nodePort: 30002}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: robot}
roleRef: {kind: ClusterRole, name: view}
subjects: [{kind: ServiceAccount, name: robot}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {terminationGracePeriodSeconds: 0, containers: [{name: web, image: "web:1"}]}
---
{apiVersion: v1, kind: Pod, metadata: {name: single}, spec: {terminationGracePeriodSeconds: 0, containers: [{name: a, image: a}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: running}
spec: {template: {spec: {terminationGracePeriodSeconds: 0, restartPolicy: Never, containers: [{name: a, image: a}]}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: finished}
spec: {completions: 0, template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: most}, spec: {hard: {services: "9"}}}
