kubectl gte pods # fails
kubectl descrbe pod # fails
kubectl nonsense # fails
kubectl completion bash > /dev/null
kubectl apply -f app/web.yaml --record
kubectl set image deploy/web web=web:2 --record -n default
kubectl create --record -f pod.yaml
kubectl rollout history deploy/web
