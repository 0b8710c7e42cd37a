// Pods pull from real registries on loopback through a lab with pull-through. No other registry is ever named.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { itNeeding } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { busyboxLayer, FaultyProxy, type PushedImage, packFiles, RealRegistry, registryLogin } from "@lenj/runtime/testing";
import { describeLab, eventually, Lab, lenjProgram, run } from "./lab.js";
import { Reader } from "./reader.js";

jest.setTimeout(240_000);

const configOf = (says: string): object => ({ Cmd: ["/bin/echo", says] });

describeLab("images from a registry", () => {
  let directory: string;
  let lab: Lab;
  let open: RealRegistry;
  let guarded: RealRegistry;
  let proxy: FaultyProxy;
  /** Another name of `guarded`, for which the lab uses the host's login. */
  let named: string;
  let count = 0;

  const push = (name: string, says: string, registry = open): Promise<PushedImage> =>
    registry.push(name, [busyboxLayer(), [{ header: { name: "says" }, content: says }]], { config: configOf(says) });

  const start = async (image: string, imagePullPolicy: string, spec: object = {}): Promise<string> => {
    const name = `pod-${++count}`;
    const containers = [{ name: "app", image, imagePullPolicy }];
    await lab.apply(
      JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { restartPolicy: "Never", containers, ...spec } }),
    );
    return name;
  };
  const outputOf = async (pod: string): Promise<string> => {
    await lab.must(["wait", "--for=jsonpath={.status.phase}=Succeeded", `pod/${pod}`, "--timeout=100s"]);
    return (await lab.must(["logs", pod])).trim();
  };
  const eventsOf = async (pod: string): Promise<corev1.Event[]> =>
    (await lab.get<{ items: corev1.Event[] }>("events", `--field-selector=involvedObject.name=${pod}`)).items;
  /** The message of the pod's first warning. */
  const warningOf = (pod: string): Promise<string> =>
    eventually(`a warning of ${pod}`, async () => (await eventsOf(pod)).find(({ type }) => type === "Warning")?.message);

  beforeAll(async () => {
    directory = mkdtempSync(`${tmpdir()}/lenj-e2e-registry-`);
    [open, guarded] = await Promise.all([RealRegistry.start(), RealRegistry.start({ needsLogin: true })]);
    proxy = await FaultyProxy.start(open.host);
    lab = new Lab(`${directory}/lab`);
    mkdirSync(`${directory}/docker`);
    const env = { ...process.env, LENJ_PULL_THROUGH: "", LENJ_CACHE: `${directory}/cache`, DOCKER_CONFIG: `${directory}/docker` };
    named = guarded.host.replace("127.0.0.1", "localhost");
    const flags = ["--compact", "--nodes", "1", "--registry-login", named];
    const up = await run(process.execPath, [lenjProgram, "--state", lab.state, "up", ...flags], { env, timeoutMs: 200_000 });
    expect(up).toMatchObject({ code: 0 });
    await lab.must(["wait", "--for=create", "serviceaccount/default", "--timeout=60s"]);
  });

  afterAll(async () => {
    await Promise.all([lab.down(), proxy.close(), open.close(), guarded.close()]);
    rmSync(directory, { recursive: true, force: true });
  });

  it("are looked up again for the policy Always only", async () => {
    const image = `${open.host}/app:dev`;
    await push("app:dev", "one");
    expect(await outputOf(await start(image, "Always"))).toBe("one");
    await push("app:dev", "two");
    expect(await outputOf(await start(image, "IfNotPresent"))).toBe("one");
    expect(await outputOf(await start(image, "Always"))).toBe("two");
  });

  itNeeding(["skopeo"], "are pushed to the registry that the cluster announces, and listed, pruned and removed", async () => {
    const hosting = await lab.must(["-n", "kube-public", "get", "configmap", "local-registry-hosting", "-o", "jsonpath={.data.*}"]);
    const registry = /^host: "(localhost:\d+)"$/m.exec(hosting)?.[1];
    const image = `${registry}/team/app:dev`;
    const reader = new Reader(lab);
    try {
      for (const says of ["one", "two"]) {
        await push("built:1", says);
        await reader.type(`skopeo copy --src-tls-verify=false --dest-tls-verify=false docker://${open.host}/built:1 docker://${image}`);
        expect(await outputOf(await start(image, "Always"))).toBe(says);
      }
      // As a build in the cluster does.
      const inside = /^hostFromClusterNetwork: "(.+)"$/m.exec(hosting)?.[1];
      const copy = ["skopeo", "--insecure-policy", "copy", "--src-tls-verify=false", "--dest-tls-verify=false"];
      await lab.mustLenj("shell", "node-1", "--", ...copy, `docker://${inside}/team/app:dev`, `docker://${inside}/team/built:1`);
      expect(await outputOf(await start(`${registry}/team/built:1`, "Always"))).toBe("two");
      const archive = `${directory}/other.tar`;
      await push("other:1", "loaded");
      await reader.type(`skopeo copy --src-tls-verify=false docker://${open.host}/other:1 docker-archive:${archive}`);
      const load = (name: string) => lab.lenj("image", "load", archive, "--name", name);
      expect((await load(image)).stderr).toContain("was pushed to the lab's registry");
      expect((await load("lenj.local/web:1")).stderr).toContain("is built into every lab");
      expect((await load(`app@sha256:${"0".repeat(64)}`)).stderr).toContain("its image has the digest");
      expect((await load(`${registry}/team/app:loaded`)).code).toBe(0);
      expect(await outputOf(await start(`${registry}/team/app:loaded`, "Always"))).toBe("loaded");
      const pruned = await reader.type("lenj image prune");
      expect(pruned.split(`${registry}/team/app@sha256:`)).toHaveLength(2);
      expect(pruned).toContain(`${open.host}/app:dev`);
      expect(await reader.type("lenj image list")).toContain(image);
      await reader.type(`lenj image remove ${image}`);
      expect(await warningOf(await start(image, "Always"))).toContain("team/app has no dev");
      await reader.type(`export LENJ_CACHE=${directory}/cache`);
      expect(readdirSync(`${directory}/cache/lenj-images/blobs`)).not.toEqual([]);
      await reader.type("lenj image prune --cache");
      expect(readdirSync(`${directory}/cache`)).toEqual([]);
    } finally {
      await reader.close();
    }
  });

  it("need the right imagePullSecret, also when the node has the image", async () => {
    const image = `${guarded.host}/private:1`;
    await push("private:1", "secret", guarded);
    for (const [name, password] of Object.entries({ right: registryLogin.password, wrong: "guess" })) {
      const login = [`--docker-server=${guarded.host}`, `--docker-username=${registryLogin.username}`, `--docker-password=${password}`];
      await lab.must(["create", "secret", "docker-registry", name, ...login]);
    }
    expect(await outputOf(await start(image, "IfNotPresent", { imagePullSecrets: [{ name: "right" }] }))).toBe("secret");
    for (const spec of [{}, { imagePullSecrets: [{ name: "wrong" }] }])
      expect(await warningOf(await start(image, "IfNotPresent", spec))).toMatch(/pull access denied.*authentication required/);
  });

  it("get the host's login only from a registry that the user named", async () => {
    await push("team:1", "private", guarded);
    const auths = { [guarded.host]: registryLogin, [named]: registryLogin };
    writeFileSync(`${directory}/docker/config.json`, JSON.stringify({ auths }));
    expect(await warningOf(await start(`${guarded.host}/team:1`, "Always"))).toContain(`lenj up --registry-login ${guarded.host}`);
    expect(await outputOf(await start(`${named}/team:1`, "Always"))).toBe("private");
    const reader = new Reader(lab);
    try {
      await reader.type("export LENJ_PULL_THROUGH=");
      const change = reader.type("lenj up --registry-login HOST", { HOST: guarded.host });
      await expect(change).rejects.toThrow("The lab is up with a different --registry-login");
    } finally {
      await reader.close();
    }
  });

  it("warn of missing pull Secrets, also if the image needs none", async () => {
    await push("public:1", "public");
    const pod = await start(`${open.host}/public:1`, "Always", { imagePullSecrets: [{ name: "one" }, { name: "two" }] });
    expect(await outputOf(pod)).toBe("public");
    expect(await warningOf(pod)).toBe(
      "Unable to retrieve some image pull secrets (one, two); attempting to pull the image may not succeed.",
    );
    expect((await eventsOf(pod)).map(({ reason }) => reason)).toContain("FailedToRetrieveImagePullSecret");
  });

  itNeeding(["root"], "that were pushed are refused to other users", async () => {
    const hosting = await lab.must(["-n", "kube-public", "get", "configmap", "local-registry-hosting", "-o", "jsonpath={.data.*}"]);
    const url = `http://127.0.0.1:${/localhost:(\d+)/.exec(hosting)?.[1]}/v2/_catalog`;
    const script = `process.setuid(4242); http.get("${url}", (response) => response.pipe(process.stdout))`;
    expect((await run(process.execPath, ["-e", script])).stdout).toContain("serves only its lab's owner and root: you are user 4242");
  });

  it("by digest report a rate limit in the pod's event, and arrive when the registry recovers", async () => {
    const compress = (input: Buffer): Buffer =>
      Buffer.concat([input.subarray(0, 5_000), input.subarray(5_000)].map((part) => execFileSync("zstd", { input: part, maxBuffer: 1e8 })));
    const { digest } = await open.push("zstd:1", [busyboxLayer()], { config: configOf("from zstd"), compress });
    const image = `${proxy.host}/zstd@${digest}`;
    const body = JSON.stringify({ errors: [{ code: "TOOMANYREQUESTS", message: "You have reached your pull rate limit." }] });
    proxy.fault = ({ url }) => (url.includes("/blobs/") ? { status: 429, headers: { "retry-after": "3600" }, body } : undefined);
    expect(await warningOf(await start(image, "IfNotPresent"))).toContain("429 Too Many Requests: server message: You have reached your");
    proxy.fault = () => ({ cutAfterBytes: 300_000 });
    expect(await outputOf(await start(image, "IfNotPresent"))).toBe("from zstd");
  });

  it("are not needed for loaded images, which every node has in their latest version", async () => {
    // Nothing listens there.
    const image = "127.0.0.1:1/app:dev";
    const reader = new Reader(lab);
    const layer = await packFiles(busyboxLayer());
    const load = async (says: string): Promise<void> => {
      const rootfs = { type: "layers", diff_ids: [`sha256:${createHash("sha256").update(layer).digest("hex")}`] };
      const files = {
        "config.json": JSON.stringify({ os: "linux", config: configOf(says), rootfs }),
        "layer.tar": layer,
        "manifest.json": JSON.stringify([{ Config: "config.json", RepoTags: [image], Layers: ["layer.tar"] }]),
      };
      writeFileSync(
        `${reader.folder}/web.tar`,
        await packFiles(Object.entries(files).map(([name, content]) => ({ header: { name }, content }))),
      );
      await reader.type("lenj image load web.tar");
    };
    try {
      expect(await warningOf(await start(image, "Never"))).toContain("is not present with pull policy of Never");
      await load("one");
      expect(await outputOf(await start(image, "Never"))).toBe("one");
      await load("two");
      expect(await outputOf(await start(image, "IfNotPresent"))).toBe("two");
      await lab.mustLenj("scale", "nodes", "2");
      const pod = await start(image, "Never", { nodeName: "node-2" });
      expect(await outputOf(pod)).toBe("two");
      expect((await eventsOf(pod)).map(({ reason }) => reason)).not.toContain("Pulling");
      expect(await reader.type("lenj image remove web:1", { "web:1": image })).toBe(`${image}\n`);
      expect(await reader.type("lenj image list")).not.toContain(image);
    } finally {
      await reader.close();
    }
  });
});
