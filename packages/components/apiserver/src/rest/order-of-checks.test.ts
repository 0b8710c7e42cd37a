// Requests with a mistake, and which of several mistakes the client hears of, as with kube-apiserver 1.36.
import { RecordedServer } from "../testing/recorded-admission.js";
import { TestFront } from "../testing/test-front.js";

const core = "/api/v1/namespaces/default";
const metadata = { name: "a" };
const pod = { metadata, spec: { containers: [{ name: "c", image: "i" }] } };

let server: RecordedServer;
beforeEach(async () => {
  server = await RecordedServer.start();
});
afterEach(() => server[Symbol.asyncDispose]());

const send: RecordedServer["send"] = (...request) => server.send(...request);
const messageOf = async (...request: Parameters<typeof send>): Promise<string> => (await send(...request)).document["message"];
const denying = (denied: string): TestFront =>
  new TestFront(server.test, { authorize: ({ verb }) => ({ decision: verb === denied ? "deny" : "allow", reason: "" }) });

it("finds a bad name last, so the response warns of a deprecation", async () => {
  const url = `${core}/endpoints/a%25b`;
  for (const method of ["GET", "DELETE", "merge"]) {
    const { document, headers } = await send(method, url, method === "merge" ? {} : undefined);
    expect([document["message"], headers["warning"]]).toEqual([
      expect.stringMatching(/^Name parameter invalid/),
      expect.stringContaining("deprecated"),
    ]);
  }
  expect(await messageOf("PUT", url, { metadata })).toContain("does not match the name on the URL");
  expect((await send("DELETE", `${url}?dryRun=x`)).code).toBe(422);
  expect((await send("GET", `${core}/endpoints/a%2Fb`)).code).toBe(404);
});

it("checks the media type of a POST, then the options, then the body", async () => {
  const headers = { "content-type": "text/plain" };
  expect((await server.front.request("POST", `${core}/configmaps?dryRun=x`, { headers, body: "{}" })).code).toBe(415);
  expect((await send("apply", `${core}/configmaps/a`, "{")).code).toBe(422);
  expect((await send("DELETE", `${core}/configmaps?fieldSelector=a=b&dryRun=x`)).code).toBe(400);
  expect((await send("GET", `${core}/configmaps?watch=1&continue=x`)).code).toBe(422);
  expect(await messageOf("POST", `${core}/configmaps?fieldManager=%C3%A4%C2%A0`, { metadata })).toContain("U+00A0 (at position 2)");
});

it("validates what an apply would create before it asks whether the user may create", async () => {
  const apply = async (data: object): Promise<number> => {
    const body = { apiVersion: "v1", kind: "ConfigMap", metadata, data };
    const headers = { "content-type": "application/apply-patch+yaml" };
    return (await denying("create").request("PATCH", `${core}/configmaps/a?fieldManager=m`, { headers, body })).code;
  };
  expect([await apply({ "/": "" }), await apply({})]).toEqual([422, 403]);
  expect((await send("GET", `${core}/configmaps/a`)).code).toBe(404);
});

it("words a wrong type in a strategic merge patch as the converter does", async () => {
  await send("POST", `${core}/configmaps`, { metadata });
  for (const [patch, why] of [
    [{ data: { a: 1 } }, "cannot convert int64 to string"],
    [{ data: { a: true } }, "unrecognized type: string"],
    [{ immutable: "yes" }, "unrecognized type: bool"],
    [{ data: [] }, "cannot restore map from slice"],
    [{ metadata: { finalizers: "a" } }, "cannot restore slice from string"],
    [{ metadata: { generation: 1.5 } }, "cannot convert float64 to int64"],
  ] as const)
    expect(await messageOf("strategic", `${core}/configmaps/a`, patch)).toContain(why);
});

it("suggests a retry for a taken name whenever the object has a generateName", async () => {
  await send("POST", `${core}/configmaps`, { metadata });
  const { document } = await send("POST", `${core}/configmaps`, { metadata: { name: "a", generateName: "a" } });
  expect(document).toMatchObject({ reason: "AlreadyExists", details: { retryAfterSeconds: 1 } });
});

it("prefers a named media type to a wildcard, and skips a stream that does not exist", async () => {
  const typeFor = async (accept: string): Promise<unknown> =>
    (await server.front.request("GET", `${core}/configmaps`, { headers: { accept } })).headers["content-type"];
  expect(await typeFor("*/*, application/yaml")).toBe("application/yaml");
  expect(await typeFor("application/json;stream=other, application/yaml")).toBe("application/yaml");
});

describe("a connection", () => {
  it.each([
    ["pods/a/exec?dryRun=All", 400, "dryRun is not supported"],
    ["pods/a/exec", 400, "pod a does not have a host assigned"],
    ["pods/a/portforward?ports=x", 400, 'cannot convert to []int32: strconv.ParseUint: parsing "x": invalid syntax'],
    ["pods/a/log?sinceTime=x", 400, 'parsing time "x" as "2006-01-02T15:04:05Z07:00": cannot parse "x" as "2006"'],
    ["pods/a/log", 204, undefined],
    ["pods/b/proxy", 404, 'pods "b" not found'],
    ["pods/a:b:c:d/proxy/", 400, 'invalid pod request "a:b:c:d"'],
    ["pods/a:web/proxy/", 503, expect.stringContaining("error trying to reach service")],
  ])("to %s has the code %i", async (path, code, message) => {
    await send("POST", `${core}/pods`, pod);
    await send("merge", `${core}/pods/a/status`, { status: { podIP: "192.0.2.1", podIPs: [{ ip: "192.0.2.1" }] } });
    const answer = await send("GET", `${core}/${path}`);
    expect([answer.code, answer.document?.["message"]]).toEqual([code, message]);
  });

  it.each(["exec", "attach", "portforward"])("that %s opens with GET needs the permission to create", async (subresource) => {
    expect((await denying("create").request("GET", `${core}/pods/a/${subresource}`)).code).toBe(403);
  });
});
