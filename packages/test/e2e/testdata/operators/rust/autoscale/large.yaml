apiVersion: v1
kind: ConfigMap
metadata: {name: large}
immutable: true
data: {max: '12'}
