kubectl create ns team
kubectl create namespace team # fails
kubectl create ns Bad_Name # fails
kubectl create ns # fails
kubectl create deployment web --image=lenj.local/web:1 --port 8080 -r 2 --dry-run=client -o yaml -- sleep 1
kubectl create deploy web --image=lenj.local/web:1 --port 8080
kubectl create deploy web --image=web # fails
kubectl create deploy other # fails
kubectl create deploy other --image=web --replicas=many # fails
kubectl create cm a --from-literal=x=1,2 --from-file=config --from-file=key=config/motd -n team -o yaml
kubectl create configmap b --from-env-file=config/app.env --dry-run=client -o yaml -n team
kubectl create cm c --from-literal=x # fails
kubectl create cm c --from-file=missing # fails
kubectl create secret generic s --from-literal=password=héllo
kubectl create secret generic s # fails
kubectl describe secret s
kubectl create sa robot --dry-run=server
kubectl create role reader --verb=get,list --resource=po,deploy,pods/log --resource-name=web
kubectl create clusterrole any --verb='*' --resource='*.apps'
kubectl create role r --verb=get --resource=nonsense # fails
kubectl create rolebinding reader --role=reader --serviceaccount=default:robot --user=u --group=g
kubectl create clusterrolebinding viewer --clusterrole=view --user=u
kubectl create rolebinding b --role=reader --serviceaccount=robot # fails
kubectl describe role,rolebinding reader
kubectl auth can-i get pods/web --subresource=log --as=system:serviceaccount:default:robot
kubectl create job once --image=web -- echo hi
kubectl create cronjob tick --image=web --schedule='0 5 * * *' --dry-run=client -o yaml -- date
kubectl create cj tick --image=web --schedule='0 5 * * *'
kubectl create job now --from=cronjob/tick
kubectl create quota q --hard=pods=2,requests.cpu=0.5 -n team
kubectl create pdb web --selector=app=web --min-available=50%
kubectl create priorityclass high --value=1000 --description=urgent
kubectl run one --image=web --port=80 --env=A=1 -l a=b --restart=Never --dry-run=client -o yaml --command -- sleep 5
kubectl run one --image=web --annotations=a=b --overrides='{"spec":{"nodeName":"node-2"}}' -- x
kubectl run one --image=web # fails
kubectl run two --image=web --rm # fails
kubectl expose deploy web --dry-run=client -o yaml
kubectl expose deploy/web --port=80 --target-port=http --type=NodePort --selector=app=web,tier=x -l a=b
kubectl expose pod one --name=headless --cluster-ip=None
kubectl expose pod one # fails
kubectl expose job once # fails
kubectl autoscale deploy web --min=1 --max=4 --cpu-percent=50
kubectl autoscale deploy web --min=5 --max=4 # fails
advance 40s; kubectl describe jobs,cronjobs
kubectl describe hpa,svc
kubectl describe ns/team quota/q -n team
