// Extenders as the configuration file names them, asked over HTTPS by their own certificate.
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { parseDuration } from "@lenj/component-base";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";
import { parseExtenders } from "@lenj/scheduler-framework/config";
import { node, pod } from "@lenj/scheduler-framework/testing";
import { Extender } from "../scheduling/extender.js";
import { createExtenderTransport } from "./extender-http.js";

type Body = Record<string, never> & { Nodes: { items: { metadata: { name: string } }[] } | null; NodeNames: string[] | null };
const asked: { path: string; body: Body }[] = [];
const answers: Record<string, (body: Body) => unknown> = {
  "/api/filter": ({ Nodes, NodeNames }) =>
    NodeNames !== null
      ? { nodenames: NodeNames.slice(1), failedNodes: { a: "a is full of snow" } }
      : { Nodes: { items: Nodes?.items.slice(1) }, FailedAndUnresolvableNodes: { a: "a is too small" } },
  "/api/prioritize": () => [{ Host: "b", Score: 7 }],
  "/api/preempt": () => ({ NodeNameToMetaVictims: { a: { Pods: [{ UID: "v" }], NumPDBViolations: 1 } } }),
  "/api/bind": () => ({ Error: "no room" }),
  "/api/invent": () => ({ NodeNames: ["elsewhere"] }),
};
let server: Server;
let authority: { cert: string; key: string };

beforeAll(async () => {
  const nowMs = Date.now();
  authority = await createAuthority({ commonName: "ca", validDays: 1, nowMs });
  const serving = await issueCertificate(authority, {
    commonName: "x",
    dnsNames: ["extender.test"],
    usages: ["server"],
    validDays: 1,
    nowMs,
  });
  server = createServer(serving, (request, response) => {
    let text = "";
    request.on("data", (chunk: Buffer) => {
      text += chunk.toString();
    });
    request.on("end", () => {
      const path = request.url ?? "";
      const body = JSON.parse(text) as Body;
      asked.push({ path, body });
      const answer = answers[path];
      if (path === "/api/silence") return;
      response.writeHead(answer === undefined ? 404 : 200).end(JSON.stringify(answer?.(body)));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

function extender(fields: object = {}): Extender {
  const caData = Buffer.from(authority.cert).toString("base64");
  const [settings] = parseExtenders(
    [
      {
        urlPrefix: `https://127.0.0.1:${(server.address() as AddressInfo).port}/api/`,
        filterVerb: "filter",
        prioritizeVerb: "prioritize",
        preemptVerb: "preempt",
        bindVerb: "bind",
        weight: 2,
        tlsConfig: { caData, serverName: "extender.test" },
        ...fields,
      },
    ],
    parseDuration,
  );
  if (settings === undefined) throw new Error("no extender");
  return new Extender(settings, createExtenderTransport(settings));
}

const victim = { ...pod({ name: "v" }), metadata: { name: "v", uid: "v" } };
const nodes = [node("a", { pods: [victim] }), node("b")];

it("narrows the nodes, with all that is known of them or by name", async () => {
  const whole = await extender().filter(pod(), nodes);
  expect(whole.feasible.map(({ name }) => name)).toEqual(["b"]);
  expect(whole.rejections.get("a")).toMatchObject({ isResolvable: false, reasons: ["a is too small"] });
  const named = await extender({ nodeCacheCapable: true }).filter(pod(), nodes);
  expect(named.rejections.get("a")).toMatchObject({ isResolvable: true, reasons: ["a is full of snow"] });
  expect(asked.map(({ body }) => body.NodeNames ?? body.Nodes?.items.map(({ metadata }) => metadata.name))).toEqual([
    ["a", "b"],
    ["a", "b"],
  ]);
});

it("scores, chooses victims and binds", async () => {
  expect(await extender().prioritize(pod(), nodes)).toEqual(new Map([["b", 140]]));
  const plans = [{ node: "a", victims: [victim], violations: 0 }];
  const snapshot = { nodes, namespaceLabels: () => undefined };
  expect(await extender().preempt(pod(), plans, snapshot)).toEqual([{ node: "a", victims: [victim], violations: 1 }]);
  await expect(extender().bind({ metadata: { name: "p" }, target: { name: "b" } })).rejects.toThrow("no room");
});

it("says what is wrong with an extender that cannot be used", async () => {
  await expect(extender({ filterVerb: "nonsense" }).filter(pod(), nodes)).rejects.toThrow(
    /failed nonsense with extender at URL .*code 404/,
  );
  await expect(extender({ filterVerb: "silence", httpTimeout: "50ms" }).filter(pod(), nodes)).rejects.toThrow("context deadline exceeded");
  await expect(extender({ filterVerb: "invent", nodeCacheCapable: true }).filter(pod(), nodes)).rejects.toThrow(
    'claims a filtered node "elsewhere" which is not found',
  );
  await expect(extender({ tlsConfig: { serverName: "extender.test" } }).filter(pod(), nodes)).rejects.toThrow("certificate");
});
