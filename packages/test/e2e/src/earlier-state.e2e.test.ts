// The state folder of a lab that an earlier release made comes up whole: objects, credentials, and a pod that ran in it.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { describeLab, eventually, Lab, repository } from "./lab.js";

function unpack(format: number | string): Lab {
  const directory = mkdtempSync(`${tmpdir()}/lenj-e2e-earlier-`);
  mkdirSync(`${directory}/lab`, { mode: 0o700 });
  execFileSync("tar", ["-xzf", `${repository}packages/lab/lab/testdata/format-${format}.tgz`, "-C", `${directory}/lab`]);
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

  it("of format 3 comes up with its images, settings, node files and snapshot, and is purged whole", async () => {
    const lab = unpack(3);
    const files = (): Promise<string> =>
      eventually("db-0", () => lab.must(["exec", "db-0", "--", "grep", "-h", "", "/data/file", "/node/file"]), 120_000);
    try {
      await lab.up();
      expect((await lab.get<{ data: object }>("configmap", "kept")).data).toEqual({ colour: "blue" });
      expect((await lab.get<{ data: object }>("secret", "hidden")).data).toEqual({ word: Buffer.from("open").toString("base64") });
      expect(await lab.get("podchaos", "idle")).toMatchObject({ spec: { action: "pod-kill" } });
      expect((await lab.processes()).map(({ name }) => name)).toContain("chaos-mesh");
      expect(await files()).toBe("later\nlater\n");
      expect(await lab.mustLenj("image", "list")).toMatch(/^example\.com\/loaded:1$.*^localhost:\d+\/pushed:1$/ms);
      // The images hold a program for x86-64, so this waits only until the node has them.
      for (const [name, image] of [
        ["loaded", "example.com/loaded:1"],
        ["pushed", "localhost:37492/pushed:1"],
      ] as const) {
        await lab.must(["run", name, `--image=${image}`]);
        await lab.must(["wait", `pod/${name}`, "--for=jsonpath={.status.containerStatuses[0].containerID}", "--timeout=120s"]);
      }
      await lab.mustLenj("rewind", "earlier");
      expect(await files()).toBe("earlier\nearlier\n");
      expect(await lab.must(["get", "configmap", "later", "--ignore-not-found"])).toBe("");
      expect(await lab.get("node", "node-1")).toMatchObject({ status: { capacity: { pods: "20" } } });
      await lab.mustLenj("down", "--purge");
      expect(existsSync(lab.state)).toBe(false);
    } finally {
      await lab.down();
    }
  }, 400_000);

  it("of format 4 comes up with its settings, unpacked layers and checksummed snapshot, which can be forked and rewound to", async () => {
    const lab = unpack(4);
    const fork = new Lab(`${lab.state}-fork`);
    const mounted = { name: "reader", image: "lenj.local/web:1", volumeMounts: [{ name: "data", mountPath: "/data" }] };
    const spec = { containers: [mounted], volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data-db-0" } }] };
    const file = async (from: Lab): Promise<string> => {
      await from.must(["run", "reader", `--image=${mounted.image}`, `--overrides=${JSON.stringify({ spec })}`]);
      return eventually("the reader", () => from.must(["exec", "reader", "--", "cat", "/data/file"]), 120_000);
    };
    try {
      await lab.up();
      expect((await lab.get<{ data: object }>("configmap", "kept")).data).toEqual({ colour: "blue" });
      expect((await lab.get<{ data: object }>("secret", "hidden")).data).toEqual({ word: Buffer.from("open").toString("base64") });
      expect(JSON.parse(await lab.must(["get", "--raw", "/version"]))).toMatchObject({ emulationMinor: "35" });
      expect((await lab.processes()).map(({ name }) => name)).toContain("apiserver-2");
      expect(await file(lab)).toBe("later\n");
      // The registry no longer has db-0's image, so only the unpacked layer can provide it.
      await lab.mustLenj("image", "remove", "example.com/loaded:1");
      await lab.must(["delete", "pod", "db-0"]);
      const containerID = ["get", "pod", "db-0", "--output=jsonpath={.status.containerStatuses[0].containerID}"];
      await eventually("a container of db-0", () => lab.must(containerID), 120_000);
      await lab.mustLenj("fork", "earlier", "--state", fork.state);
      expect(await file(fork)).toBe("earlier\n");
      await fork.mustLenj("down", "--purge");
      await lab.mustLenj("rewind", "earlier");
      expect(await file(lab)).toBe("earlier\n");
      expect(await lab.must(["get", "configmap", "later", "--ignore-not-found"])).toBe("");
      await lab.mustLenj("down", "--purge");
      expect(existsSync(lab.state)).toBe(false);
    } finally {
      await fork.down();
      await lab.down();
    }
  }, 400_000);

  it("with fake nodes keeps their names, their pods and its events, and is purged whole", async () => {
    const lab = unpack("4-fake-nodes");
    const pods = (): Promise<string> =>
      lab.must(["get", "pods", "--no-headers", "--output=custom-columns=:metadata.uid,:spec.nodeName,:status.phase"]);
    try {
      await lab.up("--fake-nodes=3");
      await lab.must(["wait", "--for=condition=Ready", "node/g-1", "--timeout=120s"]);
      const nodes = await lab.must(["get", "nodes", "--selector=lenj.dev/fake=true", "--output=jsonpath={.items[*].metadata.name}"]);
      expect(nodes).toBe("g-1 pretend-1 pretend-2 pretend-3");
      // They select the label that fake nodes had then.
      await lab.must(["wait", "--for=condition=Ready", "pod", "--all", "--timeout=120s"]);
      expect(await pods()).toBe(await lab.must(["get", "configmap", "pods", "--output=jsonpath={.data.listed}"]));
      await lab.must(["--namespace=kube-system", "rollout", "status", "daemonset/kube-proxy", "--timeout=120s"]);
      expect(await lab.get("daemonset", "kube-proxy", "--namespace=kube-system")).toMatchObject({ status: { desiredNumberScheduled: 1 } });
      expect(await lab.mustLenj("events")).toMatch(/pretend-nodes +started$.*fake-nodes +started$/ms);
      await lab.mustLenj("down", "--purge");
      expect(existsSync(lab.state)).toBe(false);
    } finally {
      await lab.down();
    }
  }, 400_000);

  it("that a power cut has emptied keeps its data if the user follows the messages", async () => {
    const lab = unpack(3);
    const pki = readdirSync(`${lab.state}/pki`, { recursive: true }).flatMap((name) => (name === "etcd" ? [] : `pki/${name}`));
    const blobs = readdirSync(`${lab.state}/registry/blobs`).map((name) => `registry/blobs/${name}`);
    mkdirSync(`${lab.state}/hosts/node-1/runtime`);
    for (const file of ["lab.json", "kubeconfig", "registry/names.json", "hosts/node-1/runtime/images.json", ...pki, ...blobs])
      writeFileSync(`${lab.state}/${file}`, "");
    try {
      const { stderr } = await lab.lenj("up");
      expect(stderr).toContain(`${lab.state}/lab.json is empty`);
      writeFileSync(`${lab.state}/lab.json`, /^\{.*$/m.exec(stderr)?.[0] ?? "");
      const second = await lab.lenj("up", "--compact");
      expect(second.stdout).toMatch(/names\.json was damaged.*images\.json was damaged/s);
      expect(second.stderr).toContain(`${lab.state}/pki/ca.key`);
      for (const name of /delete (.*) in that directory/.exec(second.stderr)?.[1]?.split(", ") ?? []) rmSync(`${lab.state}/pki/${name}`);
      expect(await lab.mustLenj("up", "--compact")).toMatch(/replaced damaged certificates .* admin\.crt/);
      expect((await lab.get<{ data: object }>("configmap", "kept")).data).toEqual({ colour: "blue" });
      expect(await eventually("db-0", () => lab.must(["exec", "db-0", "--", "cat", "/data/file"]), 120_000)).toBe("later");
    } finally {
      await lab.down();
    }
  }, 400_000);
});
