// Which test files `npm test` runs. Patterns are regular expressions on a file's path.

export const suiteOf = (path) => /\.(int|e2e|mutation)\.test\.ts$/.exec(path)?.[1] ?? "unit";

/** The quick run: the unit tests but the two longest simulations, the integration tests that take seconds, and a lab of each local backend. */
export const quickFiles = [
  String.raw`(?<!\.(int|e2e|mutation)|/cluster-simulation|/every-fault)\.test\.ts$`,
  String.raw`/packages/[\w-]+/(base|client|component-base|controller-manager|dns|envtest|etcd-client|grpc|proxy|scheduler|streaming)/src/(?!.*large-tables).*\.int\.`,
  String.raw`/packages/components/apiserver/src/(drivers|grpc)/.*\.int\.`,
  String.raw`/packages/in-process/cluster/src/drivers/(endpoint|ingress|manifest-files|webhooks)\.int\.`,
  String.raw`/packages/store/store/src/(client-flags|http|lock-election|store-cluster)\.int\.`,
  String.raw`/packages/test/e2e/src/(process-)?smoke\.e2e\.`,
];

export const isQuick = (path) => quickFiles.some((pattern) => new RegExp(pattern).test(`/${path}`));

/** The result of such a file does not depend on how much CPU time it gets. */
export const runsInVirtualTime = (path) => suiteOf(path) === "unit" || /\/simulator\/src\/store\/|\/course(-answers)?\.int\./.test(path);
