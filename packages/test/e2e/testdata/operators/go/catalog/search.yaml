apiVersion: example.com/v1
kind: Backend
metadata: {name: search}
spec: {address: 'search:80'}
