import { isWatching } from "./watching.js";

const aliases = new Map([["k", "kubectl"]]);

it.each(["k get pods -w", "kubectl -n a logs -f web", "lenj events --follow", "watch kubectl get nodes", "kubectl port-forward web 80"])(
  "%s can start again",
  (script) => expect(isWatching(script, aliases)).toBe(true),
);

it.each([
  "kubectl apply -f logs",
  "kubectl get pods",
  "kubectl delete pod web; kubectl get pods -w",
  "kubectl get pods -w > seen",
  "kubectl logs -f $(kubectl create -f pod.yaml -o name)",
  "kubectl exec web -- app get all -w",
])("%s cannot", (script) => expect(isWatching(script, aliases)).toBe(false));
