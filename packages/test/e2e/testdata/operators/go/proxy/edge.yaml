apiVersion: example.com/v1
kind: Forwarder
metadata: {name: edge}
spec: {upstream: 'blue:80'}
