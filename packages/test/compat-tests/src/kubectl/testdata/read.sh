kubectl get pods
kubectl get pv
kubectl get pods -o yaml
kubectl apply -f app -f pod.yaml -f sets.yaml -f policies.yaml
advance 30s; kubectl get pods -o wide
kubectl get all
kubectl get all -A --no-headers
kubectl get deploy,svc web --show-labels
kubectl get Deployment.apps/web statefulsets.v1.apps/db
kubectl -n kube-node-lease get leases
kubectl get po -l 'app in (web,db)' -L app,example.com/tier --show-kind
kubectl get po --field-selector spec.nodeName=node-1 -oname
kubectl get po --sort-by=.spec.nodeName
kubectl get po -l app --sort-by='{.spec.containers[0].image}' -o name
kubectl get cm settings -o yaml
kubectl get cm settings -o json
kubectl get all,nodes,events,clusterroles -o yaml --show-managed-fields
kubectl get -f sets.yaml -o json
kubectl get deploy web --subresource=scale
kubectl get po -o jsonpath='{range .items[*]}{.metadata.name}{"\t"}{.status.conditions[?(@.type=="Ready")].status} {.metadata.labels}{"\n"}{end}'
kubectl get po -o jsonpath='{.items[*].spec.containers[*].image}|{.items[-1].metadata.name}|{.missing}|{.items[*].metadata.labels.example\.com/tier}'
kubectl get po -o 'custom-columns=NAME:metadata.name,IMAGES:.spec.containers[*].image,L:.metadata.labels,X:.missing'
kubectl get po -l no=match -o custom-columns=NAME:.metadata.name
kubectl get endpoints web
kubectl get --raw /readyz
kubectl get po missing --ignore-not-found -o json
kubectl get po missing # fails
kubectl get po multi missing absent # fails
kubectl get po missing -n nowhere # fails
kubectl get po missing absent -o yaml # fails
kubectl get nonsense # fails
kubectl get po multi -A # fails
kubectl get po multi -l a=b # fails
kubectl get po po/multi # fails
kubectl get po/ # fails
kubectl get po -o # fails
kubectl get po,svc -w # fails
kubectl get po -o jsonpath='{.items' # fails
kubectl get po -o custom-columns=NAME # fails
kubectl get po --field-selector a=b # fails
kubectl get po --as nobody # fails
kubectl describe pod multi
kubectl describe po -l app
kubectl describe pod web
kubectl describe deploy,rs
kubectl describe sts,ds
kubectl describe svc
kubectl describe nodes
kubectl describe cm settings
kubectl describe pvc,pv,sc
kubectl describe -f policies.yaml
kubectl describe ns default
kubectl describe sa default
kubectl describe clusterrole view cluster-admin system:discovery
kubectl describe lease -n kube-node-lease node-1 --show-events=false
kubectl describe jobs
kubectl describe pod missing # fails
kubectl events --for deploy/web
kubectl events -A --types=Normal | sort
kubectl events -n kube-public
kubectl api-resources
kubectl api-resources --api-group=apps -o wide --sort-by=kind
kubectl api-resources --namespaced=false --verbs=list,delete -o name
kubectl api-versions
kubectl explain deploy
kubectl explain pods.spec.containers
kubectl explain pod.spec.restartPolicy
kubectl explain svc --recursive
kubectl explain pod.missing # fails
kubectl auth whoami --as someone --as-group a --as-group b
kubectl auth can-i delete nodes
kubectl auth can-i get deploy/web --as nobody # fails
kubectl auth can-i get /healthz
kubectl auth can-i --list --as system:kube-scheduler
kubectl exec multi -- echo 'a b' -n
kubectl exec -it sts/db -c db -- sh
kubectl exec -q multi -- false # fails
kubectl exec multi -c missing -- ls # fails
kubectl exec multi ls # fails
kubectl exec multi # fails
kubectl exec missing -- ls # fails
kubectl config set-context --current --namespace=kube-node-lease > /dev/null; kubectl get leases
