apiVersion: example.com/v1
kind: Tier
metadata: {name: gold}
spec: {value: 1000}
