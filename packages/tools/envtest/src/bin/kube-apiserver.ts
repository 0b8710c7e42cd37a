// `kube-apiserver` as envtest starts it. envtest hides its output, so a flag that Lenj cannot honour must fail the start.
import { becomeProgram } from "@lenj/base/programs";
import { exitWithBatchFile } from "../drivers/batch-file.js";
import { apiserverUsage, isAskedForHelp } from "../drivers/usage.js";
import { harmlessFlags, splitFlags } from "../known-flags.js";

if (isAskedForHelp(process.argv)) process.stdout.write(apiserverUsage);
else void start();

async function start(): Promise<void> {
  exitWithBatchFile();
  const [{ apiserverFlags }, { parseFlags }] = await Promise.all([import("@lenj/apiserver/options"), import("@lenj/component-base")]);
  const args = splitFlags(process.argv.slice(2), harmlessFlags).unknown;
  const { values, given } = parseFlags(apiserverFlags, splitFlags(args, new Set(Object.keys(apiserverFlags))).known);
  const controllers = process.env["LENJ_ENVTEST_CONTROLLERS"] ?? "";
  if (!/^(|0|1|true|false)$/i.test(controllers))
    process.stderr.write(`Warning: ignoring LENJ_ENVTEST_CONTROLLERS=${controllers}: must be true or false\n`);
  if (/^(1|true)$/i.test(controllers) && values.certDir !== "" && !given.has("token-auth-file")) {
    const { admitControllers, startControllers } = await import("../drivers/controllers.js");
    const { flag, token } = admitControllers(values.certDir);
    args.push(flag);
    void startControllers(`https://127.0.0.1:${values.securePort}`, token);
  }
  process.argv.splice(2, Number.POSITIVE_INFINITY, ...args);
  becomeProgram("apiserver");
}
