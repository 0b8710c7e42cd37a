apiVersion: apps/v1
kind: Deployment
metadata:
  name: shipper
spec:
  replicas: 1
  selector:
    matchLabels:
      app: shipper
  template:
    metadata:
      labels:
        app: shipper
    spec:
      containers:
      - name: shipper
        image: shipper:1
        args:
        - --input=/var/log
