apiVersion: example.com/v1
kind: Workspace
metadata: {name: scratch}
spec: {team: support}
