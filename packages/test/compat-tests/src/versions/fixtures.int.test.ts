// The serialization fixtures of k8s.io/api set every field of every kind. They are downloaded as Go modules.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { parseAPIVersion } from "@lenj/apimachinery";
import { createSchemaRegistry, decodeJSON, decodeProtobuf, encodeProtobuf } from "@lenj/apimachinery/schema";
import { emulatedAPI } from "@lenj/apiserver/emulation";
import { kubernetesReleases } from "@lenj/base";
import { describeNeeding } from "@lenj/base/testing";

const modules: Readonly<Record<string, string>> = {
  "1.33": "v0.33.4",
  "1.34": "v0.34.3",
  "1.35": "v0.35.12",
  "1.36": "v0.36.8",
  "1.37": "v0.37.4",
};

describeNeeding(["go", "downloads"], "the fixtures of k8s.io/api", () => {
  it.each(kubernetesReleases)(
    "round-trip in %s",
    (release) => {
      const module = execFileSync("go", ["mod", "download", "-json", `k8s.io/api@${modules[release]}`], {
        cwd: tmpdir(),
        encoding: "utf8",
      });
      const directory = `${(JSON.parse(module) as { Dir: string }).Dir}/testdata/HEAD`;
      const { schemaTable, declarations } = emulatedAPI({ release, gates: {} }, {});
      const schemas = createSchemaRegistry(schemaTable);
      const served = declarations.flatMap(({ gvk, subresources }) => [gvk, ...subresources.map((one) => one.gvk)]);
      let count = 0;
      for (const name of readdirSync(directory).filter((file) => file.endsWith(".json"))) {
        const text = readFileSync(`${directory}/${name}`, "utf8");
        const expected = JSON.parse(text) as { apiVersion?: string; kind: string };
        const { group, version } = parseAPIVersion(expected.apiVersion ?? "");
        const gvk = served.find((one) => one.group === group && one.version === version && one.kind === expected.kind);
        const schema = gvk && schemas.kind(gvk);
        if (schema === undefined) continue;
        const wire = readFileSync(`${directory}/${name.replace(/json$/, "pb")}`);
        const { object, strictErrors } = decodeJSON(schema, text, { unknownFields: true });
        expect({ name, strictErrors, object }).toEqual({ name, strictErrors: [], object: expected });
        expect({ name, object: decodeProtobuf(schemas, wire) }).toEqual({ name, object: expected });
        expect({ name, isSame: wire.equals(encodeProtobuf(schema, object)) }).toEqual({ name, isSame: true });
        count++;
      }
      expect(count).toBeGreaterThanOrEqual(68);
    },
    120_000,
  );
});
