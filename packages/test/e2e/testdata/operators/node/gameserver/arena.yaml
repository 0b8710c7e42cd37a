apiVersion: bench.example.com/v1
kind: GameServer
metadata:
  name: arena
spec:
  port: 7777
