// The tools of a node and of the store, tokens, and the notice about images. The tests continue each other.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { programOf } from "@lenj/base/programs";
import { temporaryDirectory } from "@lenj/base/testing";
import { readContent } from "../drivers/content.js";
import { type Session, startSession } from "../session/session.js";

const timeoutMs = 120_000;
const pki = "--cacert=/etc/kubernetes/pki/etcd/ca.crt --cert server.crt --key server.key";
let session: Session;
const output = async (script: string): Promise<string> => (await session.run(script)).output;

beforeAll(async () => {
  session = await startSession({ seed: 1, content: readContent() });
  await session.run(`kubectl run a --image=busybox --overrides='{"spec":{"nodeName":"node-2"}}' -- sh -c 'echo hello; sleep 9999'
    kubectl wait --for=condition=Ready pod/a`);
}, timeoutMs);
afterAll(() => session.close());

it.each([
  [
    "ssh -o BatchMode=yes root@node-2 'hostname; sudo crictl ps'",
    /^node-2\nCONTAINER .*\n\w{13} +\w{13} .* Running +a +0 +\w{13} +a +default\n$/,
  ],
  ["ssh node-2 'crictl logs $(crictl ps -aq --name ^a)'", /^hello\n$/],
  ["ssh node-2 crictl pods; ssh node-2 crictl images; crictl pods -q", /Ready +a +default +0\nIMAGE.*\nbusybox +latest +\w{13}\n$/],
  ["sudo -i && ssh node-2 sudo su - && sudo echo ok", /^ok\n$/],
  ["ssh node-9 true", /node-9/],
  ["systemctl status containerd", /only kubelet.service/],
  ["ssh node-2 sudo systemctl stop kubelet; ssh node-2 systemctl is-active kubelet; echo $?", /^inactive\n3\n$/],
  ["sleep 30; kubectl get node node-2; systemctl is-active kubelet", /NotReady.*\nactive\n$/],
  ["ssh node-2 'systemctl enable --now kubelet'; kubectl wait --for=condition=Ready node/node-2; lenj faults", /met\nNo faults/],
  [
    "systemctl daemon-reload && systemctl restart kubelet && systemctl status kubelet --no-pager",
    /active \(running\).*Last exit: exit code 0.*Kubelet started.*Kubelet started/s,
  ],
  ["sleep 5; sudo journalctl -xeu kubelet -n 1 --no-pager --since '1 hour ago'", /^\w{3} \d\d [\d:]{8} node-1 kubelet: \{.*\}\n$/],
  ["journalctl -u kubelet --since 2999-01-01", /^-- No entries --\n$/],
  [`ETCDCTL_API=3 etcdctl --endpoints=https://127.0.0.1:2379 ${pki} endpoint health`, /^https:\/\/10.200.0.11:2379 is healthy.*\n$/],
  ["lenj kill store-3 --hold; etcdctl endpoint health; echo $?; lenj start store-3", /12:2379 is healthy.*\n.*13:2379 is unhealthy.*\n1\n/],
  ["etcdutl snapshot restore a.db --data-dir /var/lib/etcd", /lenj restore/],
  ["lenj power off node-3; ssh node-3 true; lenj power on node-3", /ssh: node-3 is powered off/],
])("%s", async (script, expected) => expect(await output(script)).toMatch(expected), timeoutMs);

it(
  "reports the status of a snapshot as the store's own command does",
  async () => {
    await output(`etcdctl --endpoints localhost:2379 ${pki} snapshot save /opt/a.db`);
    const file = `${temporaryDirectory("snapshot")}/a.db`;
    writeFileSync(file, Buffer.from(session.files.read("/opt/a.db"), "base64"));
    const expected = execFileSync(process.execPath, [programOf("store"), "snapshot", "status", file], { encoding: "utf8" });
    expect(await output("etcdctl snapshot status /opt/a.db; etcdutl snapshot status /opt/a.db")).toBe(expected + expected);
  },
  timeoutMs,
);

it(
  "issues a token that authenticates its ServiceAccount until it expires or its objects are deleted",
  async () => {
    const token = await output("kubectl create sa robot >/dev/null; kubectl create token robot --duration=10m");
    const claims = JSON.parse(Buffer.from(token.split(".")[1] ?? "", "base64url").toString());
    expect(claims).toMatchObject({ sub: "system:serviceaccount:default:robot", exp: claims.iat + 600 });
    const review = JSON.stringify({ apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec: { token } });
    expect(await output(`echo '${review}' | kubectl create -f - -o jsonpath={.status.user.username}`)).toBe(claims.sub);
    const statusWith = async (bearer: string): Promise<number> => {
      const request = { method: "GET", path: "/api/v1/pods", headers: { authorization: `Bearer ${bearer}` } };
      return (await session.lab.finish(session.lab.user.transport.request(request))).status;
    };
    expect([await statusWith(token), await statusWith(`${token}x`)]).toEqual([403, 401]);
    const create = (flags: string): Promise<string> => output(`kubectl create token ${flags}`);
    const [lasting, foreign] = [await create("robot"), await create("robot --audience=other")];
    await output("kubectl create secret generic s");
    const bound = await create("robot --bound-object-kind=Secret --bound-object-name=s");
    expect([await statusWith(foreign), await statusWith(bound)]).toEqual([401, 403]);
    await output("kubectl delete secret s");
    expect(await statusWith(bound)).toBe(401);
    await output("sleep 300");
    await output("sleep 301");
    expect([await statusWith(token), await statusWith(lasting)]).toEqual([401, 403]);
    await output("kubectl delete sa robot");
    expect(await statusWith(lasting)).toBe(401);
  },
  timeoutMs,
);

it(
  "says once that an image is not simulated, but nothing about a wrong tag or a lesson's image",
  async () => {
    const { commands, learnHost, terminal } = session;
    Object.assign(commands, { setup: learnHost.kubectl("default") });
    await output(`kubectl create deployment redis --image=postgres:16 --replicas=2; kubectl run b --image=docker.io/nginx:1.161
    kubectl run c --image=lenj.local/wbe:2; env setup run d --image=ngnix; sleep 60`);
    expect(await output("kubectl get pods b c d --no-headers | grep -c Image")).toBe("3\n");
    expect(terminal.takeOutput().match(/simulate the image \S+/g)).toEqual(["simulate the image postgres:16,"]);
  },
  timeoutMs,
);
