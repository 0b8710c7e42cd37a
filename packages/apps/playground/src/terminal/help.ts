import { terminalCommands } from "@lenj/shell/terminal-commands";

export const greeting = "Try `kubectl get nodes`, or `help`.\n";

export const help = `Commands:
  kubectl      work with the cluster    kubectl apply -f ~/examples/deployment.yaml
  lenj         inspect and break it     lenj status; lenj kill store-1 --for 20s
  lenj learn   lessons and incidents    lenj learn list
  lenj image   write your own image     lenj image define --help
  etcdctl      read the store           etcdctl get /registry/ --prefix --keys-only
  curl, wget   send HTTP from node-1    curl http://CLUSTER-IP
  ssh NODE     work on a node           ssh node-2 systemctl status kubelet
  systemctl    control the kubelet      systemctl restart kubelet; journalctl -u kubelet
  crictl       list containers          crictl ps -a
  openssl      create practice keys     openssl help
  edit FILE    open the editor          edit ~/examples/pod.yaml

The shell has pipes, redirections, variables, loops and these commands:
${Object.keys(terminalCommands)
  .sort()
  .join(" ")
  .replace(/(.{1,76})(?: |$)/g, "  $1\n")}
Tab completes, Ctrl-C interrupts, and Shift-Tab leaves the terminal.
Up recalls earlier commands, Ctrl-R searches them, and \`history\` lists them.
`;
