kubectl apply -f app --dry-run=client -o yaml
kubectl apply -f app/ --dry-run=server
kubectl apply -f app
kubectl apply -f app
kubectl scale deploy web --replicas=3
kubectl set env deploy/web C=3
kubectl apply -f app/web.yaml --dry-run=client
sed 's/name: B/name: D/' app/web.yaml | kubectl apply -f - -o yaml
sed 's/emptyDir: {}/secret: { secretName: s }/' app/web.yaml | grep -v readiness | kubectl apply -f -
grep -v 'env:' app/web.yaml | kubectl apply -f - -l app=web
sed 's/replicas: 2/replicas: -1/' app/web.yaml | kubectl apply -f - # fails
sed 's/data: {/date: {/' app/settings.yaml | kubectl apply -f - # fails
sed 's/nodeSelector/nodeSelect/' pod.yaml | kubectl apply -f - # fails
sed 's/nodeSelector/nodeSelect/' pod.yaml | kubectl create -f - --validate=warn --dry-run=server
sed 's/image: web:1/image: ""/' pod.yaml | kubectl create -f - # fails
kubectl create -f pod.yaml
kubectl create -f pod.yaml # fails
kubectl apply -f pod.yaml
kubectl apply -f pod.yaml
kubectl create -f policies.yaml --save-config
kubectl apply -f policies.yaml
kubectl apply --server-side -f sets.yaml
sed s/db:1/db:2/ sets.yaml | kubectl apply --server-side --field-manager=other -f - 2>&1 | grep 'Apply failed'
sed s/db:1/db:2/ sets.yaml | kubectl apply --server-side --field-manager=other --force-conflicts -f -
kubectl apply -f missing.yaml # fails
kubectl apply -f config # fails
kubectl apply -f app --as nobody # fails
kubectl apply -f pod.yaml -n nowhere # fails
kubectl get cm settings -o yaml | kubectl apply -n kube-system -f - # fails
echo | kubectl apply -f - # fails
echo 'a: b' | kubectl apply -f - # fails
printf 'a: b\nc: d: e\n' | kubectl apply -f - # fails
kubectl apply -f widget.yaml # fails
kubectl apply -f crd.yaml
advance 5s; kubectl apply -f widget.yaml
kubectl apply -f widget.yaml
sed 's/homeURL/apiURL/' widget.yaml | kubectl apply -f -
kubectl get wd
kubectl describe widget one
kubectl explain widget.spec
kubectl patch wd one -p '{"spec":{"size":2}}' # fails
kubectl patch wd one --type merge -p '{"spec":{"size":20}}' # fails
kubectl patch -f widget.yaml --type merge --subresource status -p '{"status":{"phase":"Ready"}}'
kubectl replace -f widget.yaml
kubectl replace --force -f widget.yaml
kubectl get cm settings -o yaml | sed s/debug/info/ | kubectl replace -f -
sed 's/name: one/name: one, resourceVersion: "1"/' widget.yaml | kubectl replace -f - # fails
kubectl delete -f widget.yaml
kubectl delete -f widget.yaml # fails
kubectl replace -f widget.yaml # fails
kubectl delete -f widget.yaml --ignore-not-found
kubectl apply --server-side -f app/settings.yaml
grep -v '^data' app/settings.yaml | kubectl apply --server-side -f - -o yaml --show-managed-fields
