# A web service, a load generator, and a HorizontalPodAutoscaler that scales the service by its CPU usage.
# `kubectl scale deployment customers --replicas=0` stops the load, and the service scales down.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  selector:
    matchLabels:
      app: shop
  template:
    metadata:
      labels:
        app: shop
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: lenj.local/web:1
          resources:
            requests:
              cpu: 20m # utilization is relative to this request
            limits:
              cpu: 100m
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector:
    app: shop
  ports:
    - port: 80
      targetPort: 8080
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: customers
spec:
  selector:
    matchLabels:
      app: customers
  template:
    metadata:
      labels:
        app: customers
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: customer
          image: lenj.local/web:1
          command:
            - node
            - --input-type=module
            - --eval
            - |
              for (;;)
                await fetch("http://shop/", { headers: { connection: "close" } })
                  .then((response) => response.text())
                  .catch(() => new Promise((resolve) => setTimeout(resolve, 1000)));
          resources:
            limits:
              cpu: 200m
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: shop
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: shop
  maxReplicas: 3
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: Utilization
          averageUtilization: 50
  behavior:
    scaleDown:
      stabilizationWindowSeconds: 15 # how long the load must stay low before scaling down (default 300)
