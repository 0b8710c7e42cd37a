apiVersion: bench.example.com/v1
kind: GameServer
metadata:
  name: castle
spec:
  port: 7777
