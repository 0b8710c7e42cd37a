kubectl gte pods # fails
kubectl descrbe pod # fails
kubectl nonsense # fails
kubectl completion bash > /dev/null
kubectl apply -f app/web.yaml --record
kubectl set image deploy/web web=web:2 --record -n default
kubectl create --record -f pod.yaml
kubectl rollout history deploy/web
kubectl get deploy -o go-template='{{range .items}}{{.metadata.name}} {{.spec.replicas}} {{.missing.deeper}}{{"\n"}}{{end}}'
kubectl get pod multi --template='{{range $i, $c := .spec.containers}}{{if $i}}, {{end}}{{$c.name | printf "%-6s|"}}{{$.kind}}{{end}}'
kubectl get pod multi -o go-template --template='{{len .spec.volumes}} {{(index .spec.containers 0).ports}} {{index .metadata.labels "example.com/tier"}}'
kubectl get pod multi -o template='a {{- with .spec.nothing}}b{{else -}} c {{end}}{{/* d */}}{{$n := .metadata.name}}{{printf "%q %03d %d" $n 7 .spec.priority}}'
kubectl get nodes -o go-template='{{range .items}}{{if and (eq .metadata.name "x" "node-1") (not .spec.taints)}}1{{else if gt (len .status.conditions) 1}}2{{else}}3{{end}}{{or .a "b"}}{{end}}'
kubectl create secret generic s --from-literal=b=2 --from-literal=a=é -o go-template='{{range $k,$v := .data}}{{println $k ($v|base64decode)}}{{end}}'
kubectl get pod multi -o go-template-file=name.tmpl
kubectl get nodes -o jsonpath-as-json='{.items[*].metadata.name}' --chunk-size=500
kubectl debug multi --image=web:1 -c one --target=main -- sleep 5
kubectl debug pod/multi --image=web:1 -c two --profile=netadmin --env=A=b -it --attach=false
kubectl debug multi --image=web:1 -c three --profile=restricted
kubectl debug multi --image=web:1 -c one --copy-to=copy-1 --share-processes
kubectl debug multi --image=web:1 -c one --copy-to=copy-2 --profile=general --same-node
kubectl debug multi --copy-to=copy-3 --set-image='*=web:3'
kubectl debug multi --copy-to=copy-5 --set-image=side=web:3 --profile=general
kubectl debug multi --copy-to=copy-4 -c main --profile=sysadmin -- sh
kubectl debug multi # fails
kubectl debug missing --image=web:1 --profile=general # fails
kubectl cp pod.yaml # fails
kubectl cp pod.yaml copy.yaml # fails
kubectl cp multi:/a multi:/b # fails
kubectl run one --image=web:1 --port=80 --expose --privileged
kubectl run two --image=web:1 --port=80 --expose -l a=b --dry-run=client -o yaml
kubectl expose deploy web --port=80 --name=outside --external-ip=192.0.2.1
kubectl label pod multi --list
kubectl label pod multi a=b --record
kubectl scale deploy web --replicas=1 --record
kubectl apply view-last-applied deploy/web
kubectl apply view-last-applied deploy web -o json
kubectl create cm old --dry-run=client -o yaml | kubectl apply -f -
kubectl apply -f app --prune # fails
kubectl apply -f app --prune --all --dry-run=client --prune-allowlist=core/v1/ConfigMap --prune-allowlist=apps/v1/Deployment
kubectl label cm old stale=yes; kubectl create cm new --dry-run=client -o yaml | sed 's/^metadata:/&\n  labels: { stale: "yes" }/' | kubectl apply -f - --prune -l stale 2> /dev/null
kubectl create secret generic s --type=other --dry-run=client -o yaml | kubectl apply --force -f -
kubectl create cm new --dry-run=client -o yaml | kubectl replace --force --grace-period=0 -f -
kubectl create clusterrole logs --verb=get --non-resource-url='/logs/*'
kubectl create rolebinding b --clusterrole=view --user=a; kubectl set subject rolebinding b --user=a --group=g --serviceaccount=default:ci
kubectl create ingress in --class=nginx --rule='a.example/x*=outside:80,tls=cert' --rule=/=missing:http --annotation=a=b; kubectl describe ing in
kubectl create ingress all --default-backend=one:80; kubectl describe ing all
kubectl --kubeconfig=other.kubeconfig config get-contexts
kubectl --kubeconfig=other.kubeconfig config view --flatten --minify
kubectl api-resources --categories=all
kubectl patch deploy web -p '{"spec":{"replicas":2}}' --record
EDIT='s/^  replicas: 2/  replicas: 3/' kubectl edit deploy web --record
