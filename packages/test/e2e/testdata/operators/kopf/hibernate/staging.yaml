apiVersion: example.com/v1
kind: Hibernation
metadata:
  name: staging
spec:
  selector: env=staging
  asleep: true
