kubectl gte pods # fails
kubectl descrbe pod # fails
kubectl nonsense # fails
kubectl completion bash > /dev/null
