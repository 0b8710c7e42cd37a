apiVersion: example.com/v1
kind: Scaler
metadata: {name: web}
spec: {profile: small}
