import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { createSelfSigned } from "@lenj/component-base/pki";
import { Issuers } from "./issuer-keys.js";

let server: Server;
let url: string;
let certificateAuthority: string;

beforeAll(async () => {
  const { cert, key } = await createSelfSigned({ organization: "lenj-test", hosts: ["127.0.0.1"], validDays: 1, nowMs: Date.now() });
  certificateAuthority = cert;
  server = createServer({ cert, key }, (request, response) => {
    const documents: Record<string, object> = {
      "/.well-known/openid-configuration": { issuer: url, jwks_uri: `${url}/keys` },
      "/keys": { keys: [{ kid: "one" }] },
    };
    const document = documents[request.url ?? ""];
    response.statusCode = document === undefined ? 404 : 200;
    response.end(JSON.stringify(document ?? {}));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => new Promise((resolve) => server.close(resolve)));

describe("Issuers", () => {
  it("finds an issuer's keys by its discovery document", async () => {
    expect(await new Issuers().fetchKeys({ url, certificateAuthority, audiences: [] })).toEqual({ keys: [{ kid: "one" }] });
  });

  it("says what is wrong with an issuer", async () => {
    await expect(new Issuers().fetchKeys({ url: `${url}/other`, certificateAuthority, audiences: [] })).rejects.toThrow(
      "the response status is 404",
    );
    await expect(new Issuers().fetchKeys({ url, audiences: [] })).rejects.toThrow("certificate");
    const discoveryURL = `${url}/.well-known/openid-configuration`;
    await expect(
      new Issuers().fetchKeys({ url: "https://id.example.com", discoveryURL, certificateAuthority, audiences: [] }),
    ).rejects.toThrow("issuer did not match the issuer returned by provider");
  });
});
