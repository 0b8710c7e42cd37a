apiVersion: example.com/v1
kind: Workspace
metadata: {name: training}
spec: {team: research}
