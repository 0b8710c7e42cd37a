// `kube-apiserver` as envtest starts it, with whatever flags of upstream's a project adds.
import { becomeProgram } from "@lenj/base/programs";
import { exitWithBatchFile } from "../drivers/batch-file.js";
import { apiserverUsage, isAskedForHelp } from "../drivers/usage.js";
import { splitFlags } from "../known-flags.js";

if (isAskedForHelp(process.argv)) process.stdout.write(apiserverUsage);
else void start();

async function start(): Promise<void> {
  exitWithBatchFile();
  const [{ apiserverFlags }, { parseFlags }] = await Promise.all([import("@lenj/apiserver/options"), import("@lenj/component-base")]);
  // Projects pass `--runtime-config=api/all=true`, which the API server would refuse.
  const names = [...Object.keys(apiserverFlags).filter((name) => name !== "runtime-config"), "v", "log-format", "version"];
  const { known, unknown } = splitFlags(process.argv.slice(2), new Set(names));
  for (const flag of unknown.filter((argument) => argument.startsWith("-")))
    process.stderr.write(`Warning: ${flag} changes nothing here\n`);
  const { values, given } = parseFlags(apiserverFlags, known);
  const controllers = process.env["LENJ_ENVTEST_CONTROLLERS"] ?? "";
  if (!/^(|0|1|true|false)$/i.test(controllers))
    process.stderr.write(`Warning: ignoring LENJ_ENVTEST_CONTROLLERS=${controllers}: must be true or false\n`);
  if (/^(1|true)$/i.test(controllers) && values.certDir !== "" && !given.has("token-auth-file")) {
    const { admitControllers, startControllers } = await import("../drivers/controllers.js");
    const { flag, token } = admitControllers(values.certDir);
    known.push(flag);
    void startControllers(`https://127.0.0.1:${values.securePort}`, token);
  }
  process.argv.splice(2, Number.POSITIVE_INFINITY, ...known);
  becomeProgram("apiserver");
}
