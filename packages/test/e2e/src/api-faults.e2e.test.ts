// docs/how-to/api-faults.md with kubectl under a service account's token, on a process lab with two api-servers
// that refuse anonymous requests.
// clients.e2e.test.ts and grpc-clients.e2e.test.ts cover informers, gRPC and the namespaces backend.
import { once } from "node:events";
import { copyFileSync, readFileSync } from "node:fs";
import { request } from "node:https";
import { loadKubeconfig } from "@lenj/client";
import { describeLab, eventually, Lab } from "./lab.js";
import { Reader } from "./reader.js";

const timeoutMs = 240_000;

describeLab("API faults", () => {
  let lab: Lab;
  let account: Lab;
  let reader: Reader;
  const create = (name: string): string[] => ["-n", "shop", "create", "configmap", name];
  const list = ["-n", "shop", "get", "configmaps", "-o", "name"];

  beforeAll(async () => {
    const closed = ["--component-arg", "apiserver:--anonymous-auth=false"];
    lab = await Lab.own("--backend", "process", "--nodes", "1", "--store-replicas", "1", "--apiservers", "2", ...closed);
    reader = new Reader(lab);
    await lab.namespace("shop");
    await lab.must(["-n", "shop", "create", "serviceaccount", "operator"]);
    await lab.must(["create", "clusterrolebinding", "operator", "--clusterrole=cluster-admin", "--serviceaccount=shop:operator"]);
    account = new Lab(reader.folder);
    copyFileSync(lab.kubeconfig, account.kubeconfig);
    await account.must([
      "config",
      "set-credentials",
      "operator",
      `--token=${(await lab.must(["-n", "shop", "create", "token", "operator"])).trim()}`,
    ]);
    await account.must(["config", "set-context", "--current", "--user=operator"]);
    await eventually("the permissions", async () => (await account.kubectl(list)).code === 0);
  }, timeoutMs);

  afterEach(() => lab.mustLenj("clear", "--all"), timeoutMs);

  afterAll(async () => {
    await reader?.close();
    await lab?.down();
  }, timeoutMs);

  /** Over HTTP/1.1, and without kubectl's retries. */
  async function post(name: string): Promise<unknown> {
    const { server, token, caData: ca } = await loadKubeconfig(account.kubeconfig);
    const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
    const sent = request(`${server}/api/v1/namespaces/shop/configmaps`, { method: "POST", agent: false, ca, headers });
    const [response] = await once(sent.end(JSON.stringify({ metadata: { name } })), "response");
    return [response.resume().statusCode, response.headers["retry-after"]];
  }

  it(
    "leave the lab ready, with a warning, when one API server is cut from the store",
    async () => {
      await lab.mustLenj("partition", "apiserver-1", "store-1");
      const status = (): Promise<string> => lab.mustLenj("status").catch(() => "");
      await eventually("the warning", async () => /apiserver-1 is not ready: .* readiness check/.test(await status()));
      await eventually("its clients to be moved", async () => /Closing the connections/.test(await reader.type("lenj logs balancer-1")));
      await lab.mustLenj("clear", "--all");
      await eventually("its end", async () => /^(?!.*is not ready).*apiserver-1/s.test(await status()));
    },
    timeoutMs,
  );

  it(
    "reject requests before they take effect",
    async () => {
      await reader.type("lenj api-error serviceaccount/shop/operator --code 409 --verbs create,update --resources configmaps");
      await expect(account.must(create("rejected"))).rejects.toThrow(/cannot be fulfilled on configmaps.*injected fault/);
      expect(await account.must(list)).not.toContain("rejected");
      await lab.mustLenj("clear", "--all");
      await reader.type("lenj throttle serviceaccount/shop/operator");
      expect(await post("rejected")).toEqual([429, "1"]);
      await lab.must(create("rejected"));
    },
    timeoutMs,
  );

  it(
    "lose the response of a write that took effect",
    async () => {
      await reader.type("lenj lost-response serviceaccount/shop/operator");
      await expect(account.must(create("lost-2"))).rejects.toThrow("stream error");
      await expect(post("lost-1")).rejects.toMatchObject({ code: "ECONNRESET" });
      expect(await account.must(list)).toContain("configmap/lost-1\nconfigmap/lost-2\n");
    },
    timeoutMs,
  );

  it(
    "expire watches",
    async () => {
      await reader.type("lenj broken-watch serviceaccount/shop/operator --mode expire");
      expect(await account.must(["get", "--raw", "/api/v1/namespaces/shop/configmaps?watch=true"])).toMatch(/"type":"ERROR".*"code":410/);
    },
    timeoutMs,
  );

  it(
    "serve stale reads from every api-server, including one that was down at the injection",
    async () => {
      const read = (): Promise<string> => eventually("a response", () => account.must(list).catch(() => undefined), 120_000);
      await lab.must(create("old"));
      await lab.mustLenj("kill", "apiserver-1", "--hold");
      await eventually("the injection", () => reader.type("lenj stale-read serviceaccount/shop/operator").catch(() => undefined));
      await lab.must(["-n", "shop", "delete", "configmap", "old"]);
      expect(await read()).toContain("configmap/old");
      await lab.mustLenj("kill", "apiserver-2", "--hold");
      await lab.mustLenj("start", "apiserver-1");
      expect(await read()).toContain("configmap/old");
      await lab.mustLenj("clear", "--all");
      expect(await read()).not.toContain("configmap/old");
    },
    timeoutMs,
  );

  it(
    "are refused if they would have no effect, and to a cluster-admin outside system:masters",
    async () => {
      await eventually(
        "the supervisor to reach the API",
        async () => JSON.parse((await lab.lenj("status", "-o", "json")).stdout).apiAnswers === true,
      );
      await expect(lab.mustLenj("throttle", "serviceaccount/nobody")).rejects.toThrow('Service account "nobody" does not exist');
      await expect(lab.mustLenj("throttle", "serviceaccount/shop/operator", "--resources", "configmaps,pod")).rejects.toThrow(
        'Unknown resource "pod"',
      );
      expect(await post("allowed")).toEqual([201, undefined]);
      await expect(account.must(["replace", "--raw", "/debug/api-faults", "-f", "-"], { input: "{}" })).rejects.toThrow(
        "only the group system:masters",
      );
    },
    timeoutMs,
  );

  it(
    "end with the supervisor, like the throttle of a component",
    async () => {
      await lab.mustLenj("api-error", "serviceaccount/shop/operator");
      await lab.mustLenj("throttle", "controller-manager-1");
      process.kill(Number.parseInt(readFileSync(`${lab.state}/world.pid`, "utf8"), 10), "SIGKILL");
      await lab.mustLenj("down");
      await lab.up();
      await account.must(create("after"));
      expect(await lab.must(["get", "flowschemas,prioritylevelconfigurations", "-l", "lenj.dev/fault", "-o", "name"])).toBe("");
    },
    timeoutMs,
  );
});
