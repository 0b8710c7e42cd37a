# A database of three replicas, each with a stable name and its own volume. It stays available while two of them run.
# The image is Lenj's store, which implements etcd's API.
apiVersion: v1
kind: Service
metadata:
  name: etcd
spec:
  clusterIP: None # "etcd" resolves to all replicas, "etcd-0.etcd" to one
  publishNotReadyAddresses: true # the replicas must find each other before any is ready
  selector:
    app: etcd
  ports:
    - name: client
      port: 2379
    - name: peer
      port: 2380
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
spec:
  replicas: 3
  serviceName: etcd
  podManagementPolicy: Parallel # one replica alone has no quorum and would never be ready
  selector:
    matchLabels:
      app: etcd
  template:
    metadata:
      labels:
        app: etcd
    spec:
      terminationGracePeriodSeconds: 5
      topologySpreadConstraints: # spread the replicas across nodes
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: etcd
      containers:
        - name: etcd
          image: lenj.local/store:1
          env:
            - name: NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          args:
            - --name=$(NAME)
            - --data-dir=/data/etcd
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(NAME).etcd:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=http://$(NAME).etcd:2380
            - --initial-cluster=etcd-0=http://etcd-0.etcd:2380,etcd-1=http://etcd-1.etcd:2380,etcd-2=http://etcd-2.etcd:2380
          readinessProbe:
            httpGet:
              path: /health
              port: 2379
            periodSeconds: 2
          volumeMounts:
            - name: data
              mountPath: /data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
---
# A node drain may evict only one replica at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcd
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: etcd
