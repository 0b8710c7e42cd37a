kubectl apply -f app -f pod.yaml
advance 10s; kubectl label pod multi a=1 b=2
kubectl label pod multi a=1
kubectl label pod multi a=2 # fails
kubectl label pods --all a=2 --overwrite
kubectl label pod/multi b-
kubectl label pod/multi b-
kubectl label svc web c=d --dry-run=client
kubectl label pod multi # fails
kubectl label pods a=b # fails
kubectl annotate deploy web note='some text'
kubectl annotate deploy web note=other # fails
kubectl annotate deploy web note-
kubectl patch deploy web -p '{"spec":{"replicas":1}}'
kubectl patch deploy web -p 'spec: {replicas: 1}'
kubectl patch svc web --type=json -p '[{"op":"replace","path":"/spec/ports/0/port","value":81}]'
kubectl patch deploy web --dry-run=client -o yaml -p '{"spec":{"template":{"spec":{"containers":[{"name":"web","image":"x"}]}}}}'
kubectl patch svc web --type=json -p '[{"op":"remove","path":"/spec/missing"}]' # fails
kubectl patch svc web -p '{"spec":{"missing":1}}'
kubectl patch svc web # fails
kubectl scale deploy/web --replicas=0
kubectl scale deploy/web --replicas=2 --current-replicas=1 # fails
kubectl scale deploy/web --replicas=2 --current-replicas=0
kubectl set image deploy/web web=web:2
kubectl set image deploy web '*=web:2'
kubectl set image pod/multi '*=web:3'
kubectl set image deploy/web '*=web:3' --dry-run=client -o yaml
kubectl set image deploy/web missing=web:2 # fails
kubectl set env deploy/web A=9 B- C= -c 'w*'
kubectl set env deploy/web --from=configmap/settings --prefix=X_
kubectl set env deploy/web pod/multi --list
kubectl set resources deploy web --requests=cpu=0.2 --limits=cpu=1
kubectl set resources deploy web --requests=cpu=2 # fails
kubectl set selector svc web tier=front,v=2
kubectl set serviceaccount deploy web default
EDIT='s/^  replicas: 2/  replicas: 3/' kubectl edit deploy web
EDIT='s/absent/other/' kubectl edit deploy web
kubectl taint nodes node-1 a=b:NoSchedule c:PreferNoSchedule
kubectl taint nodes node-1 a=c:NoSchedule # fails
kubectl taint nodes node-1 a=c:NoSchedule --overwrite
kubectl taint node node-1 a:NoSchedule- c-
kubectl taint node node-1 a- # fails
kubectl taint node node-1 a=b:Never # fails
