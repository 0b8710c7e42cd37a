# The two servers have different ports, and only the real kubeconfig has a path.
first=$(kubectl config current-context); cluster=$(kubectl config get-clusters | tail -1); echo $first $cluster
kubectl config view | sed 's/:[0-9][0-9]*$//'
kubectl apply -f app/web.yaml -n kube-system; kubectl label svc web -n kube-system kubernetes.io/cluster-service=true
kubectl cluster-info | sed 's/:[0-9][0-9][0-9][0-9]*//'
kubectl config set-context leases --cluster=$cluster --user=admin --namespace=kube-node-lease
kubectl --context leases get leases -o name
kubectl config use-context missing # fails
kubectl config use-context leases; kubectl get leases -o name
kubectl config set-credentials jane --token=secret
kubectl config set-credentials joe --client-certificate=config/motd --client-key=config/app.env --embed-certs
kubectl config set-cluster other --insecure-skip-tls-verify --tls-server-name=other
kubectl config set-context jane --user=jane --cluster=other; kubectl config set-context jane --namespace team
kubectl config set-context --current jane # fails
kubectl config get-contexts
kubectl config get-contexts -o name
kubectl config get-contexts jane missing --no-headers # fails
kubectl config get-users; kubectl config get-clusters | sort
kubectl config view --minify --context jane
kubectl config view --raw -o 'jsonpath={.users[?(@.name!="admin")].user}'
kubectl config view --minify -o 'jsonpath={..namespace}'
kubectl config rename-context leases nodes; kubectl config current-context
kubectl config rename-context nodes jane 2>&1 | sed 's/ in .*kubeconfig//'
kubectl config set contexts.jane.namespace other; kubectl config unset users.jane.token; kubectl config unset users.joe
kubectl config delete-context nodes | sed 's/from .*kubeconfig//'
kubectl config delete-cluster missing 2>&1 | sed 's/ in .*kubeconfig//'
kubectl config delete-user jane | sed 's/from .*kubeconfig//'
kubectl config unset current-context; kubectl config current-context # fails
kubectl config use $first; kubectl config view -o yaml | grep -v 127.0.0.1
