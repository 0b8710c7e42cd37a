apiVersion: v1
kind: Namespace
metadata:
  name: team-a
---
apiVersion: v1
kind: Namespace
metadata:
  name: team-b
---
apiVersion: v1
kind: Namespace
metadata:
  name: team-c
---
apiVersion: v1
kind: Secret
metadata:
  name: smtp
stringData:
  password: sample
