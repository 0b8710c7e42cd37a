// The state folder of a lab that an earlier release made comes up whole: objects, credentials, and a pod that ran in it.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { describeLab, eventually, Lab, repository } from "./lab.js";

function unpack(format: number): Lab {
  const directory = mkdtempSync(`${tmpdir()}/lenj-e2e-earlier-`);
  mkdirSync(`${directory}/lab`, { mode: 0o700 });
  execFileSync("tar", ["-xzf", `${repository}packages/lab/testdata/format-${format}.tgz`, "-C", `${directory}/lab`]);
  return new Lab(`${directory}/lab`, directory);
}

describeLab("a lab's state", () => {
  it("of format 1 comes up with all that it had", async () => {
    const lab = unpack(1);
    try {
      await lab.up();
      expect((await lab.get<{ data: object }>("configmap", "kept")).data).toEqual({ colour: "blue" });
      expect((await lab.get<{ data: object }>("secret", "hidden")).data).toEqual({ word: Buffer.from("open").toString("base64") });
      await lab.must(["rollout", "status", "deployment/web", "--timeout=120s"]);
      await lab.must(["wait", "--for=condition=Ready", "pod", "-l", "app=web", "--timeout=120s"]);
    } finally {
      await lab.down();
    }
  }, 400_000);

  it("of format 2 comes up with its objects, its volume and its snapshot, and is purged whole", async () => {
    const lab = unpack(2);
    const file = (): Promise<string> => eventually("db-0", () => lab.must(["exec", "db-0", "--", "cat", "/data/file"]), 120_000);
    try {
      await lab.up();
      expect((await lab.get<{ data: object }>("configmap", "kept")).data).toEqual({ colour: "blue" });
      expect((await lab.get<{ data: object }>("secret", "hidden")).data).toEqual({ word: Buffer.from("open").toString("base64") });
      for (const version of ["v1", "v2"])
        expect(await lab.get(`teas.${version}.example.com`, "green", "--show-managed-fields")).toMatchObject({
          metadata: { managedFields: [{ manager: "brewer" }] },
          spec: { cups: 2 },
        });
      // Its volumeBindingMode is one that validation refuses today.
      await lab.must(["label", "storageclass", "typo", "still=writable"]);
      await lab.must(["delete", "storageclass", "typo"]);
      expect(await file()).toBe("later");
      await lab.mustLenj("rewind", "earlier");
      expect(await file()).toBe("earlier");
      expect(await lab.must(["get", "configmap", "later", "--ignore-not-found"])).toBe("");
      await lab.mustLenj("down", "--purge");
      expect(existsSync(lab.state)).toBe(false);
    } finally {
      await lab.down();
    }
  }, 400_000);
});
