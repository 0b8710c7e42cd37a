# Two of the store's three members, and so a majority.
apiVersion: v1
kind: Service
metadata: { name: west-1 }
spec:
  clusterIP: 10.21.0.11
  publishNotReadyAddresses: true
  selector: { member: west-1 }
  ports: [{ name: client, port: 2379 }, { name: peer, port: 2380 }]
---
apiVersion: v1
kind: Pod
metadata: { name: west-1, labels: { member: west-1 } }
spec:
  containers:
    - name: store
      image: lenj.local/store:1
      args:
        - --name=west-1
        - --data-dir=/data/store
        - --listen-client-urls=http://0.0.0.0:2379
        - --listen-peer-urls=http://0.0.0.0:2380
        - --advertise-client-urls=http://10.21.0.11:2379
        - --initial-advertise-peer-urls=http://10.21.0.11:2380
        - --initial-cluster=east-1=http://10.11.0.11:2380,west-1=http://10.21.0.11:2380,west-2=http://10.21.0.12:2380
      readinessProbe: { httpGet: { path: /health, port: 2379 }, periodSeconds: 1 }
      volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, emptyDir: {} }]
---
apiVersion: v1
kind: Service
metadata: { name: west-2 }
spec:
  clusterIP: 10.21.0.12
  publishNotReadyAddresses: true
  selector: { member: west-2 }
  ports: [{ name: client, port: 2379 }, { name: peer, port: 2380 }]
---
apiVersion: v1
kind: Pod
metadata: { name: west-2, labels: { member: west-2 } }
spec:
  containers:
    - name: store
      image: lenj.local/store:1
      args:
        - --name=west-2
        - --data-dir=/data/store
        - --listen-client-urls=http://0.0.0.0:2379
        - --listen-peer-urls=http://0.0.0.0:2380
        - --advertise-client-urls=http://10.21.0.12:2379
        - --initial-advertise-peer-urls=http://10.21.0.12:2380
        - --initial-cluster=east-1=http://10.11.0.11:2380,west-1=http://10.21.0.11:2380,west-2=http://10.21.0.12:2380
      readinessProbe: { httpGet: { path: /health, port: 2379 }, periodSeconds: 1 }
      volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, emptyDir: {} }]
