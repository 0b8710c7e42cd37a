# Two pods with stable names and their own volumes. db-0 is created first, and keeps its data on any node.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  replicas: 2
  serviceName: db
  selector:
    matchLabels:
      app: db
  template:
    metadata:
      labels:
        app: db
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: db
          image: lenj.local/web:1
          volumeMounts:
            - name: data
              mountPath: /data
  # Each pod gets a PVC from this template. The StorageClass "standard" provisions the volume.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
