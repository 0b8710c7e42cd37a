kubectl kustomize kustomize/base
kubectl kustomize kustomize/production
kubectl apply -k kustomize/production
kubectl get -k kustomize/production -o name
kubectl apply -k kustomize/base -f pod.yaml # fails
kubectl delete -k kustomize/production --dry-run=client
