// Each row of examples/README.md, tried as it stands there, ends as it promises; and so do the commands below the table.
import { readFileSync } from "node:fs";
import { describeLab, eventually, Lab, repository } from "./lab.js";
import { type Given, Reader } from "./reader.js";

const page = readFileSync(`${repository}examples/README.md`, "utf8");
const spansOf = (cell = ""): string[] => [...cell.matchAll(/`([^`]+)`/g)].map(([, span = ""]) => span);

interface Row {
  readonly files: readonly string[];
  readonly commands: readonly string[];
  /** All of them are in what the last command says; `…` stands for anything. */
  readonly expected: readonly string[];
}

const rows: Row[] = [];
for (const line of page.split("\n").filter((one) => one.startsWith("| `"))) {
  const [files, , commands, promise] = line.split(" | ").map(spansOf);
  // "the same", says the page.
  const expected = promise === undefined || promise.length === 0 ? (rows.at(-1)?.expected ?? []) : promise;
  rows.push({ files: files ?? [], commands: commands ?? [], expected });
}

function says(output: string, expected: string): boolean {
  const parts = expected.split("…").map((part) => part.replace(/[^\w\s]/g, "\\$&").replace(/\s+/g, "\\s+"));
  return new RegExp(parts.join(".*")).test(output);
}

describeLab("the examples", () => {
  let lab: Lab;
  let reader: Reader;
  let given: Given;

  beforeAll(async () => {
    lab = await Lab.shared();
    reader = new Reader(lab);
    await reader.type("export KUBECONFIG=$PWD/.lenj/kubeconfig");
    const { ports } = JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")) as { ports: { ingress: [number, number] } };
    const node = await lab.must(["get", "node", "node-2", "-o", "jsonpath={.status.addresses[0].address}"]);
    given = { "NODE-IP": node, 9080: ports.ingress[0] };
  }, 300_000);

  afterAll(async () => {
    const files = rows.flatMap((row) => row.files.flatMap((name) => ["-f", `examples/${name}`]));
    // Kinds that were made by one file are gone before another one's objects are asked for.
    await reader?.type(`kubectl delete --ignore-not-found --wait=false ${files.join(" ")} || true`);
    await reader?.close();
  }, 120_000);

  const tryUntil = (command: string, isRight: (said: string) => boolean): Promise<boolean> =>
    eventually(command, async () => isRight(await reader.type(command, given)), 150_000);

  it.each(rows.map((row) => [row.files.join(", "), row] as const))(
    "%s",
    async (_, { files, commands, expected }) => {
      for (const name of files) await tryUntil(`kubectl apply -f examples/${name}`, () => true);
      for (const command of commands.slice(0, -1)) await tryUntil(command, () => true);
      expect([commands.length > 0, expected.length > 0]).toEqual([true, true]);
      await tryUntil(commands.at(-1) ?? "", (said) => expected.every((text) => says(said, text)));
    },
    400_000,
  );

  it("a new version, and back", async () => {
    const typed = [...page.matchAll(/^ {4}(kubectl .*)$/gm)].map(([, command = ""]) => command);
    expect(typed).toHaveLength(3);
    for (const command of typed) await reader.type(command);
    await tryUntil("kubectl get deployment web -o wide", (said) => said.includes("lenj.local/web:1"));
  }, 240_000);
});
