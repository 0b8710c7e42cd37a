# Three replicas of the web server. The Deployment manages a ReplicaSet, which creates the pods and replaces missing ones.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels:
    app: web
spec:
  replicas: 3
  selector:
    matchLabels:
      app: web # must match the labels of the template below
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
        - name: web
          image: lenj.local/web:1
          ports:
            - name: http
              containerPort: 8080
          env:
            # The downward API: the pod learns its own name and node, and includes them in its responses.
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          # Until this succeeds the pod gets no traffic from a Service, and a rollout waits for it.
          readinessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 1
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
            limits:
              memory: 128Mi
