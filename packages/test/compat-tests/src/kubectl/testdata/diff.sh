# The real kubectl names temporary directories, and the times of their files.
kubectl diff -f app/settings.yaml > out; echo $?; grep -v '^[-+][-+][-+] ' out | sed 's|[^ ]*LIVE[^/]*/||' | sed 's|[^ ]*MERGED[^/]*/||'
kubectl apply -f app; kubectl diff -f app
sed 's/web:1/web:2/' app/web.yaml | sed 's/, { name: B, value: two }//' | sed 's/port: 80,/port: 81,/' | kubectl diff -f - > out; echo $?; grep -v '^[-+][-+][-+] ' out | sed 's|[^ ]*LIVE[^/]*/||' | sed 's|[^ ]*MERGED[^/]*/||'
sed 's/debug/info/' app/settings.yaml | kubectl diff --server-side --force-conflicts -f - > out; echo $?; grep -v '^[-+][-+][-+] ' out | sed 's|[^ ]*LIVE[^/]*/||' | sed 's|[^ ]*MERGED[^/]*/||'
kubectl create secret generic s --from-literal=a=1 --from-literal=b=2
kubectl create secret generic s --from-literal=a=1 --from-literal=b=3 --from-literal=c=4 --dry-run=client -o yaml | kubectl diff -f - > out; echo $?; grep -v '^[-+][-+][-+] ' out | sed 's|[^ ]*LIVE[^/]*/||' | sed 's|[^ ]*MERGED[^/]*/||'
sed 's/replicas: 2/replicas: -1/' app/web.yaml | kubectl diff -f - # fails
kubectl diff -f missing.yaml # fails
