// `etcd` as envtest starts it.
import { becomeProgram } from "@lenj/base/programs";
import { exitWithBatchFile } from "../drivers/batch-file.js";
import { etcdUsage, isAskedForHelp } from "../drivers/usage.js";

if (isAskedForHelp(process.argv)) process.stdout.write(etcdUsage);
else {
  exitWithBatchFile();
  // Alone, a member has nobody to wait for before it leads.
  process.argv.splice(2, 0, "--heartbeat-interval=20", "--election-timeout=100");
  becomeProgram("store");
}
