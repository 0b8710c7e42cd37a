import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createApiClient, resources } from "../../index.js";

it("sends no request for an object without a name to the collection, and names the manager of an apply", async () => {
  const requests: string[] = [];
  const server = createServer(({ method, url }, response) => {
    requests.push(`${method} ${url}`);
    response.setHeader("content-type", "application/json").end("{}");
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = await createApiClient({ namespace: "default", server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
  try {
    const notFound = { reason: "NotFound", message: 'configmaps "" not found' };
    for (const name of ["", undefined as unknown as string]) {
      const key = { namespace: "default", name };
      await expect(client.delete(resources.configMaps, key)).rejects.toMatchObject(notFound);
      await expect(client.get(resources.configMaps, key)).rejects.toMatchObject(notFound);
      await expect(client.patch(resources.configMaps, key, { type: "merge", body: {} })).rejects.toMatchObject(notFound);
    }
    await client.delete(resources.configMaps, { namespace: "default", name: "a" });
    expect(requests).toEqual(["DELETE /api/v1/namespaces/default/configmaps/a"]);
    await client.patch(resources.configMaps, { namespace: "default", name: "a" }, { type: "apply", body: {} });
    expect(requests.at(-1)).toBe("PATCH /api/v1/namespaces/default/configmaps/a?fieldManager=lenj");
  } finally {
    server.closeAllConnections();
    server.close();
  }
});
