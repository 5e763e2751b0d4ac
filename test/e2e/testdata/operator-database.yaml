apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
# Replication is asynchronous, as by default.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: pg, namespace: shop}
spec:
  instances: 2
  imageName: ghcr.io/cloudnative-pg/postgresql:MAJOR.0
  smartShutdownTimeout: 15
  storage: {size: 1Gi}
  affinity: {podAntiAffinityType: required}
  postgresql: {pg_hba: [host all all all trust]}
  bootstrap:
    initdb:
      walSegmentSize: 1
      postInitSQL: ["create table orders (n serial primary key, id uuid default gen_random_uuid())"]
---
# The client keeps its connection, as a pool does, and notes each row that the database has acknowledged.
apiVersion: v1
kind: Pod
metadata: {name: client, namespace: default}
spec:
  nodeName: life-cp-1
  tolerations: [{operator: Exists}]
  volumes: [{name: notes, emptyDir: {}}]
  containers:
    - name: client
      image: ghcr.io/cloudnative-pg/postgresql:MAJOR.0
      volumeMounts: [{name: notes, mountPath: /notes}]
      command:
        - sh
        - -c
        - |
          while sleep 1; do
            echo 'insert into orders default values returning * \watch 0.05' |
              psql -qAt 'host=pg-rw.shop user=postgres connect_timeout=3 tcp_user_timeout=5000 keepalives_idle=2 keepalives_interval=1'
          done >>/notes/rows
