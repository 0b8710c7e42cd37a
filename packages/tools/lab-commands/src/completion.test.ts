import { type CommandShape, complete } from "./completion.js";

const command = (name: string, more: Partial<CommandShape> = {}): CommandShape => ({
  name,
  options: [],
  commands: [],
  arguments: [],
  ...more,
});
const lenj = command("lenj", {
  options: [{ flags: ["--state"], takesValue: true }],
  commands: [
    command("kill", { arguments: ["process"], options: [{ flags: ["--hold"], takesValue: false }] }),
    command("power", { arguments: ["state", "node"] }),
    command("image", { commands: [command("load"), command("list")] }),
  ],
});
const names: Readonly<Record<string, string[]>> = { process: ["store-1", "node-1/kubelet"], node: ["node-1"], state: ["on", "off"] };
const after = (...words: string[]): string[] => complete(lenj, words, (argument) => names[argument] ?? []);

describe("completion", () => {
  it("offers commands, flags and the lab's own names", () => {
    expect(after("")).toEqual(["kill", "power", "image"]);
    expect(after("k")).toEqual(["kill"]);
    expect(after("image", "l")).toEqual(["load", "list"]);
    expect(after("kill", "s")).toEqual(["store-1"]);
    expect(after("kill", "--")).toEqual(["--hold"]);
    expect(after("--state", "/tmp/x", "power", "off", "")).toEqual(["node-1"]);
  });

  it("leaves values of flags to the shell", () => expect(after("--state", "")).toEqual([]));
});
