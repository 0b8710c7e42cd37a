import { spawnSync } from "node:child_process";

it("sets a flag that this V8 knows, and takes it back for whoever keeps compiled code", () => {
  const program = `
    import { cachedDataVersionTag as tag } from "node:v8";
    import { optimiseLate } from "@lenj/component-base";
    const first = tag();
    optimiseLate();
    optimiseLate();
    const seen = [tag()];
    process.emit("lenj:usual-v8-flags", () => seen.push(tag()));
    console.log([...seen, tag()].map((one) => one === first).join());`;
  const { stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "--eval", program], { encoding: "utf8" });
  const isLeftAlone = Object.entries(process.config.variables).some(([name, value]) => name === "v8_enable_maglev" && value);
  expect({ stdout, stderr }).toEqual({ stdout: isLeftAlone ? "true,true\n" : "false,true,false\n", stderr: "" });
});
