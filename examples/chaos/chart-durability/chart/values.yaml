image: lenj.local/chaos/redis:1
# When Redis calls fsync on its append-only file: always or everysec.
appendfsync: everysec
