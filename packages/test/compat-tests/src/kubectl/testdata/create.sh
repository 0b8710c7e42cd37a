kubectl create service clusterip a --tcp=80:8080,443:https --tcp 53 --dry-run=client -o yaml
kubectl create svc clusterip a --clusterip=None
kubectl create svc clusterip a --tcp=80 # fails
kubectl create svc clusterip b # fails
kubectl create svc clusterip b --tcp=http # fails
kubectl create svc nodeport b --tcp=80:8080 --node-port=30080
kubectl create svc loadbalancer c --tcp=80 --dry-run=client -o yaml
kubectl create svc externalname d --external-name=db.example -o yaml
kubectl create ingress a --class=nginx --rule='a.example/=web:80,tls=cert' --rule='a.example/api*=api:http' --rule='b.example/*=web:80,tls' --rule=/x=web:80 --annotation a=b --dry-run=client -o yaml
kubectl create ing a --default-backend=web:80
kubectl create ing a --default-backend=web:80 # fails
kubectl create ing b # fails
kubectl create ing b --rule=web:80 # fails
kubectl create secret docker-registry a --docker-username=u --docker-password=p --docker-email=u@example.com -o yaml
kubectl create secret docker-registry a --docker-username=u --docker-password=p --docker-server=registry.example # fails
kubectl create secret docker-registry b --docker-username=u # fails
kubectl create secret docker-registry b --from-file=.dockerconfigjson=config/motd --dry-run=client -o yaml
kubectl create secret tls b --cert=tls/cert.txt --key=tls/key.txt
kubectl create secret tls b --cert=tls/cert.txt --key=tls/key.txt # fails
kubectl create secret tls c --cert=config/motd --key=tls/key.txt # fails
kubectl create secret tls c --cert=tls/cert.txt # fails
kubectl certificate approve # fails
kubectl certificate deny missing # fails
