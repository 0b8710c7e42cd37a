apiVersion: v2
name: redis
description: One Redis server with an append-only file on a PVC
version: 1.0.0
