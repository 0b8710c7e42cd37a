kubectl apply -f app -f sets.yaml
on-watch 30s; kubectl rollout status deploy/web
kubectl rollout undo deploy/web # fails
kubectl set image deploy/web '*=web:2'
on-watch 1m; kubectl rollout status deploy web
kubectl annotate deploy/web kubernetes.io/change-cause=second
kubectl rollout history deploy/web
kubectl rollout history deploy/web --revision=2
kubectl rollout history deploy/web --revision=9 # fails
kubectl rollout undo deploy/web --dry-run=client
kubectl rollout undo deploy/web
kubectl rollout status deploy/web --watch=false
kubectl rollout undo deploy/web --to-revision=3
kubectl rollout undo deploy/web --to-revision=9 # fails
advance 1m; kubectl rollout pause deploy/web
kubectl rollout pause deploy/web # fails
kubectl rollout restart deploy/web # fails
kubectl rollout resume deploy/web
kubectl describe deploy web --show-events=false
kubectl set image sts/db '*=db:2'
on-watch 1m; kubectl rollout status sts/db
kubectl set image ds/agent '*=agent:2'
on-watch 1m; kubectl rollout status ds/agent
kubectl rollout history sts/db ds/agent
kubectl rollout undo sts/db
kubectl rollout undo ds/agent
kubectl rollout status svc/web # fails
advance 1m; kubectl create -f pod.yaml
kubectl wait --for=condition=Ready pod/multi --timeout=0 # fails
on-watch 20s; kubectl wait --for=condition=ready pod/multi
kubectl wait --for=jsonpath='{.status.phase}'=Running pods -l app=web
kubectl wait --for=create deploy/web
kubectl wait --for=delete pod/missing
kubectl wait --for=condition=Ready pod/missing # fails
kubectl wait --for=condition=Ready pod -l no=match # fails
kubectl wait --for=ready pod/multi # fails
kubectl cordon node-1
kubectl cordon node/node-1
kubectl drain node-1 --ignore-daemonsets --delete-emptydir-data # fails
kubectl drain node-1 --force --delete-emptydir-data # fails
kubectl drain node-1 --force --ignore-daemonsets # fails
kubectl drain node-1 --ignore-daemonsets --delete-emptydir-data --pod-selector=app --dry-run=client
kubectl drain node-1 --force --pod-selector='!app' --grace-period=0
kubectl uncordon node-1 node-2
kubectl run one --image=web
on-watch 10s; first 3 kubectl get pods -l run -w
kubectl run two --image=web
on-watch 10s; first 3 kubectl get pods -l run=two -w --output-watch-events
kubectl delete pod one --dry-run=server
kubectl delete pod one --force
kubectl delete pod two --now --wait=false -o name
kubectl delete pods -l no=match
kubectl delete pods # fails
kubectl delete pod '' # fails
kubectl delete pod missing # fails
kubectl delete deploy web --cascade=orphan --wait=false
kubectl delete svc/web cm/settings
kubectl delete ds --all
