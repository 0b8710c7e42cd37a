# A snapshot of the volume of db-0 (statefulset.yaml), and a new PVC restored from it. Apply volume-snapshot-api.yaml first.
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata:
  name: before
spec:
  source:
    persistentVolumeClaimName: data-db-0
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: restored
spec:
  accessModes: [ReadWriteOnce]
  dataSource:
    apiGroup: snapshot.storage.k8s.io
    kind: VolumeSnapshot
    name: before
  resources:
    requests:
      storage: 1Gi # at least the size of the source
