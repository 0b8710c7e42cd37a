import { readContent } from "../drivers/content.js";
import { type Session, startSession } from "../session/session.js";

let session: Session;
const run = async (script: string): Promise<string> => (await session.run(script)).output;

beforeAll(async () => {
  session = await startSession({ seed: 1, content: readContent() });
  await run(`kubectl create deploy web --image=lenj.local/web:1 --port 8080; kubectl expose deploy web --port 80 --target-port 8080
    kubectl rollout status deploy/web`);
}, 180_000);
afterAll(() => session.close());

it("forwards a Service's port to its pod until the job is killed", async () => {
  expect(await run("kubectl port-forward svc/web 8080:80 & curl localhost:8080; kill $!; wait; curl localhost:8080")).toMatch(
    /^Forwarding from 127.0.0.1:8080 -> 8080\nHandling connection for 8080\nHello from web-.*curl: \(7\)/s,
  );
});

it("chooses a free port, and stops when the pod refuses a connection", async () => {
  expect(await run("kubectl port-forward deploy/web :81 & curl -s localhost:32768; wait $!; echo $?")).toMatch(
    /32768 -> 81: connection refused\nerror: lost connection to pod\n1\n$/,
  );
});

it.each([
  ["svc/web 81", "Service web does not have a service port 81"],
  ["deploy/web 80:http", "does not have a named port 'http'"],
  ["deploy/web x:80", "invalid port format 'x:80'"],
  ["deploy/web 80 80", "port 80: address already in use"],
  ["missing 80", 'pods "missing" not found'],
])("refuses %s", async (args, reason) => expect(await run(`kubectl port-forward ${args}`)).toContain(reason));

it("needs the permission for pods/portforward", async () => {
  expect(
    await run("kubectl create rolebinding jane --clusterrole=view --user=jane; sleep 1; kubectl port-forward svc/web 80 --as jane"),
  ).toContain('cannot create resource "pods/portforward"');
});

it("stops at the first connection after its pod is gone", async () => {
  expect(await run("kubectl port-forward svc/web 80 & curl -s localhost; kubectl delete pod -l app=web; curl -s localhost; wait")).toMatch(
    /Hello from web-.*the pod is no longer running\nerror: lost connection to pod\n$/s,
  );
});
