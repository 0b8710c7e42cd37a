// The packages that people install, in an empty folder: what `npm run package` makes is all that they need.
// See docs/how-to/install.md and docs/how-to/testing.md.
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { describeNeeding, freePort, itNeeding, noteCommand, temporaryDirectory } from "@lenj/base/testing";
import { e2eNeeds, repository } from "./lab.js";

const test = (imports: string): string => `${imports}
test("a pod runs", async () => {
  const cluster = await startCluster({ nodes: 2 });
  await cluster.apply("{ apiVersion: v1, kind: Pod, metadata: { name: a }, spec: { containers: [{ name: a, image: a }] } }");
  await cluster.advance("5s");
  if ((await cluster.pods("default"))[0].status.phase !== "Running") throw new Error("it does not");
  await cluster.kubeconfig();
  await cluster.close();
}, 60_000);
`;

function freshCheckout(): string {
  const source = temporaryDirectory("source");
  cpSync(repository, source, { recursive: true, filter: (path) => !/\/(?:node_modules|dist|\.git|\.lenj)$/.test(path) });
  return source;
}

describeNeeding(["downloads", "git"], "an installed package", () => {
  let folder: string;
  const run = (command: string, ...args: string[]): string => {
    const { NODE_TEST_CONTEXT: _, JEST_WORKER_ID: __, NODE_ENV: ___, ...env } = process.env;
    const { status, stdout, stderr } = spawnSync(command, args, { cwd: folder, encoding: "utf8", env });
    if (status !== 0) throw new Error(`${command} ${args.join(" ")} ended with ${status}:\n${stdout}${stderr}`);
    noteCommand([command, ...args].join(" "));
    return stdout + stderr;
  };

  beforeAll(() => {
    folder = mkdtempSync(`${tmpdir()}/lenj-install-`);
    run(process.execPath, `${repository}scripts/dist/package.js`, `${folder}/packages`);
    const tarballs = readdirSync(`${folder}/packages`).map((name) => `./packages/${name}`);
    run("npm", "install", "--no-audit", "--no-fund", "--loglevel=error", ...tarballs, "jest@30.5.2", "vitest@4.1.12");
  }, 600_000);

  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  it("runs a cluster under node:test, Jest and Vitest", () => {
    const esm = 'import { startCluster } from "@lenj/cluster";';
    writeFileSync(
      `${folder}/a.node.mjs`,
      test(`import { test as define } from "node:test";\n${esm}\nconst test = (name, run) => define(name, run);`),
    );
    writeFileSync(`${folder}/a.jest.test.js`, test('const { startCluster } = require("@lenj/cluster");'));
    writeFileSync(`${folder}/a.vitest.test.mjs`, test(`import { test } from "vitest";\n${esm}`));
    expect(run(process.execPath, "--test", "a.node.mjs")).toMatch(/pass 1/);
    expect(run("npx", "jest", "a.jest.test.js")).toMatch(/1 passed/);
    expect(run("npx", "vitest", "run", "a.vitest.test.mjs")).toMatch(/1 passed/);

    // What the first of them compiled is there for the others, and harms nobody when it is damaged.
    const compiled = `${folder}/node_modules/@lenj/cluster/dist/lib/`;
    const caches = (): string[] => readdirSync(compiled).filter((name) => name.endsWith(".cache"));
    expect(caches()).not.toEqual([]);
    for (const name of caches()) writeFileSync(`${compiled}${name}`, readFileSync(`${compiled}${name}`).subarray(0, 100_000));
    expect(run(process.execPath, "--test", "a.node.mjs")).toMatch(/pass 1/);
  }, 300_000);

  it("loads every public entry from a module, compiles its types and examples without other packages, and recognizes the errors of one package in another", () => {
    writeFileSync(
      `${folder}/entries.mjs`,
      `import "@lenj/client/testing";
      import { resources, startCluster } from "@lenj/cluster";
      const [client, sdk] = await Promise.all(["@lenj/client", "@lenj/sdk"].map((name) => import(name)));
      const cluster = await startCluster({ nodes: 0 });
      const error = await cluster.client.get(resources.nodes, { name: "none" }).catch((error) => error);
      await cluster.close();
      console.log(client.isNotFound(error), sdk.isNotFound(error), sdk.isConflict(error), typeof sdk.Client.of);`,
    );
    expect(run(process.execPath, "entries.mjs")).toBe("true true false function\n");
    const inline = 'declare const cluster: import("@lenj/cluster").Cluster; cluster.apply({ kind: "ConfigMap", data: { a: "b" } });';
    const entries = ["client", "client/testing", "cluster", "sdk"].map((name, index) => `export * as entry${index} from "@lenj/${name}";`);
    writeFileSync(`${folder}/types.mts`, [...entries, inline].join("\n"));
    const examples = ["client", "sdk"].map((name) => {
      const [, example] = /```ts\n(.*?)```/s.exec(readFileSync(`${folder}/node_modules/@lenj/${name}/README.md`, "utf8")) ?? [];
      writeFileSync(`${folder}/${name}.mts`, example ?? "The README has no example");
      return `${name}.mts`;
    });
    const types = ["--types", "node", "--typeRoots", `${repository}node_modules/@types`];
    run(`${repository}node_modules/.bin/tsc`, "--noEmit", "--strict", "--module", "nodenext", ...types, "types.mts", ...examples);
  }, 120_000);

  it("has the checkout's bundles, and keeps a code cache beside them", () => {
    const [own, installed] = [`${repository}dist/programs`, `${folder}/node_modules/lenj/dist/programs`];
    const bundles = readdirSync(own).filter((name) => /\.c?js$/.test(name));
    expect(bundles).toContain("cli.code.cjs");
    expect(bundles.filter((name) => !readFileSync(`${own}/${name}`).equals(readFileSync(`${installed}/${name}`)))).toEqual([]);
    run("npx", "lenj", "--version");
    expect(readdirSync(installed)).toContainEqual(expect.stringMatching(/^cli\..*\.cache$/));
    for (const path of ["lenj/dist/programs/store.js", "@lenj/store/dist/programs/store.js"])
      expect(run(process.execPath, `node_modules/${path}`, "--version")).toContain("etcd Version");
  });

  it("writes an experiment's report with its plotting library", () => {
    writeFileSync(`${folder}/x.yaml`, "name: x\nduration: 1s\nload: { writes: { timeout: 30s } }");
    run("npx", "lenj", "experiment", "run", "x.yaml", "--backend", "in-process", "--report", "x.html");
    expect(readFileSync(`${folder}/x.html`, "utf8")).toMatch(/MIT License.*var uPlot=.*new uPlot/s);
  }, 120_000);

  it.each([
    ["lenj", "@grpc/grpc-js"],
    ["@lenj/client", "yaml"],
    ["@lenj/cluster", "yaml"],
    ["@lenj/store", "commander"],
  ])("%s has its licence and the notices of what it bundles", (name, bundled) => {
    const read = (file: string): string => readFileSync(`${folder}/node_modules/${name}/${file}`, "utf8");
    expect(read("LICENSE")).toContain("Apache License");
    expect(read("THIRD_PARTY_NOTICES.txt")).toMatch(new RegExp(`^${bundled} \\d\\S+ - \\S+\\n\\n[^=]*Copyright`, "m"));
  });

  it("finds envtest's commands and starts each process's program", () => {
    expect(run(`${run("npx", "lenj", "envtest", "path").trim()}/etcd`, "--help")).toContain("--unsafe-no-fsync");
    const fakeNodes = `${folder}/node_modules/lenj/dist/programs/fake-nodes.js`;
    expect(run(process.execPath, fakeNodes, "--help")).toContain("Usage");
    for (const name of ["apiserver", "controller-manager", "dns", "kubelet", "proxy", "runtime", "scheduler", "store"])
      expect(run(`${folder}/node_modules/.bin/lenj-${name}`, "--help")).toContain("Usage");
  }, 300_000);

  it("comes from the git URL of a checkout, too, without a build by the user", () => {
    const [source, other] = [freshCheckout(), mkdtempSync(`${tmpdir()}/lenj-install-`)];
    try {
      const git = (...args: string[]): string =>
        run("git", "-C", source, "-c", "user.name=test", "-c", "user.email=test@localhost", ...args);
      git("init", "--quiet");
      git("add", "--all");
      git("commit", "--quiet", "--message=as it is");
      run("npm", "install", "--prefix", other, "--no-audit", "--no-fund", "--loglevel=error", "--allow-git=root", `git+file://${source}`);
      expect(run(`${other}/node_modules/.bin/lenj`, "--version")).toMatch(/^\d+\.\d+\.\d+\n$/);
      expect(run(`${other}/node_modules/.bin/lenj`, "store", "--help")).toContain("Usage");
      expect(readdirSync(`${other}/node_modules`).sort()).toEqual(expect.arrayContaining(["bcrypt", "classic-level", "lenj"]));
      expect(readFileSync(`${other}/node_modules/lenj/THIRD_PARTY_NOTICES.txt`, "utf8")).toContain("@grpc/grpc-js");
      const commandsIn = (project: string): string[] =>
        readdirSync(`${project}/node_modules/.bin`).filter((name) => name.startsWith("lenj"));
      expect(commandsIn(other)).toEqual(commandsIn(folder));
      expect(run(`${other}/node_modules/.bin/lenj-store`, "--help")).toContain("Usage");
      const filesIn = (project: string): string[] =>
        readdirSync(`${project}/node_modules/lenj`, { recursive: true, encoding: "utf8" })
          .filter((path) => !/^(node_modules|scripts)\b|\.cache$/.test(path))
          .sort();
      expect(filesIn(other)).toEqual(filesIn(folder));
      expect(readdirSync(`${other}/node_modules`).length).toBeLessThan(30);
    } finally {
      rmSync(other, { recursive: true, force: true });
    }
  }, 600_000);

  // pnpm and Yarn build a git URL with the same script.
  it("comes from `npm pack` in a fresh checkout, and installs with pnpm and Yarn", () => {
    const tarball = run("sh", "-ec", 'cd "$0"; echo "$PWD/$(npm pack --silent 2> log)"', freshCheckout()).trim();
    const install = (manager: string, command: string): string => {
      const project = temporaryDirectory("install");
      writeFileSync(`${project}/package.json`, "{}");
      const tool = `${temporaryDirectory("manager")}/node_modules`;
      run("npm", "install", "--prefix", `${tool}/..`, "--no-audit", "--no-fund", "--loglevel=error", manager);
      const settings = `PATH=${tool}/.bin:$PATH HOME=${tool}/.. YARN_ENABLE_TELEMETRY=0 YARN_NPM_REGISTRY_SERVER=$(npm config get registry)`;
      return run("sh", "-ec", `export ${settings}; cd ${project}; ${command}`);
    };
    const use = `node_modules/.bin/lenj up --backend process --compact --nodes 1 || status=1; node_modules/.bin/lenj down --purge
      node_modules/.bin/lenj-store --version; ls node_modules/lenj/proto/lenj; exit \${status:-0}`;
    const works = /lab is ready.*etcd Version.*^api$/ms;
    expect(install("pnpm@12.31.0", `pnpm add --ignore-scripts ${tarball}; ${use}`)).toMatch(works);
    const withYarn = `yarn add lenj@${tarball}; ! yarn lenj up 2>&1; yarn config set nodeLinker node-modules; yarn install --no-immutable; ${use}`;
    const output = install("@yarnpkg/cli-dist@4.19.0", withYarn);
    expect(output).toContain("Plug'n'Play is not supported");
    expect(output).toMatch(works);
  }, 600_000);

  it("names each missing toolchain in one line", () => {
    const { status, stdout, stderr } = spawnSync(process.execPath, [`${repository}scripts/dist/package.js`, folder, "go", "python"], {
      encoding: "utf8",
      env: { PATH: "/nonexistent" },
    });
    expect([status, stdout]).toEqual([1, ""]);
    expect(stderr).toMatch(/^Cannot build the go client: it needs Go .*\nCannot build the python client: it needs python3 .*\n$/);
  });

  itNeeding(
    ["curl"],
    "serves the playground",
    async () => {
      const page = `node_modules/.bin/lenj playground --port ${await freePort()} > served & trap 'kill %1' EXIT
      until url=$(grep -o 'http:[^ ]*' served); do kill -0 %1; sleep 0.2; done
      curl --silent --fail "$url" | grep -o '<title>Lenj playground'`;
      expect(run("bash", "-ec", page)).toContain("Lenj playground");
    },
    120_000,
  );

  itNeeding(
    [...e2eNeeds, "curl"],
    "brings a lab up, in which a pod runs",
    () => {
      const lenj = (...args: string[]): string => run("npx", "lenj", ...args);
      try {
        lenj("up", "--nodes", "1", "--store-replicas", "1");
        lenj("examples");
        expect(lenj("learn", "list")).toMatch(/^raft .*^crash-loop /ms);
        lenj("kubectl", "apply", "-f", "examples/pod.yaml");
        expect(lenj("kubectl", "wait", "--for=condition=Ready", "pod", "--all", "--timeout=120s")).toContain("condition met");
        const page = `node_modules/.bin/lenj dashboard > said & trap 'kill %1' EXIT
          until url=$(grep -o 'http:[^ ]*' said); do sleep 0.2; done
          curl --silent --fail --location --cookie-jar cookies "$url"
          curl --silent --fail --cookie cookies "\${url%%/?token*}/page/main.js"`;
        expect(run("bash", "-ec", page)).toMatch(/<title>Lenj[\s\S]*new WebSocket\(/);
      } finally {
        lenj("down", "--purge");
      }
    },
    600_000,
  );
});
