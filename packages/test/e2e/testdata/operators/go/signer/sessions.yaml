apiVersion: example.com/v1
kind: SigningKey
metadata: {name: sessions}
spec: {file: hmac.key}
