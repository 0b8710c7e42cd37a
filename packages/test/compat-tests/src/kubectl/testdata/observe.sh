kubectl logs talker
kubectl logs talker main --tail=2 --timestamps
kubectl logs talker -c main --tail=0
kubectl logs talker -c main --since=20s
kubectl logs talker -c crash -p
kubectl logs talker -c setup -f
kubectl logs -l app=talker --all-containers --prefix | sort
kubectl logs deploy/web
kubectl logs -l no=match
kubectl logs deploy/web -p --ignore-errors
kubectl logs deploy/web -p # fails
kubectl logs talker -c missing # fails
kubectl logs missing # fails
kubectl describe pod talker --show-events=false
kubectl top nodes
kubectl top pods -A --sort-by=memory
kubectl top pod -l app=web --containers --no-headers
kubectl top pods -n kube-public
kubectl top node missing # fails
