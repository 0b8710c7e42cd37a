import { formatKubeconfig } from "@lenj/client";
import { currentContext, mergeKubeconfig, unmergeKubeconfig } from "./kubeconfig-merge.js";

const own = `# mine
apiVersion: v1
kind: Config
clusters:
  - name: work # do not touch
    cluster:
      server: https://work.example
contexts:
  - name: work
    context: {cluster: work, user: me}
users:
  - name: me
    user: {}
current-context: work
`;
const lab = (server: string): string => formatKubeconfig({ cluster: "lenj", user: "admin", server, ca: "a", cert: "c", key: "k" });

describe("a lab in the user's kubeconfig", () => {
  const merged = mergeKubeconfig(own, lab("https://127.0.0.1:1"), "lenj-demo", true);

  it("is one more context, and the current one", () => {
    expect(merged).toContain("name: work # do not touch");
    expect(merged).toContain("server: https://127.0.0.1:1");
    expect(currentContext(merged)).toBe("lenj-demo");
  });

  it("is there once, however often it is put in", () => {
    const again = mergeKubeconfig(merged, lab("https://127.0.0.1:2"), "lenj-demo", false);
    expect(again.match(/name: lenj-demo/g)).toHaveLength(3);
    expect(again).not.toContain("127.0.0.1:1");
  });

  it("goes without a trace", () =>
    expect(unmergeKubeconfig(merged, "lenj-demo", "work")).toBe(
      own.replaceAll("{cluster: work, user: me}", "{ cluster: work, user: me }"),
    ));

  it("may be the first", () => expect(currentContext(mergeKubeconfig("", lab("https://x"), "lenj", true))).toBe("lenj"));

  it("is written the same way after it was the last to go", () => {
    const first = mergeKubeconfig("", lab("https://x"), "lenj", true);
    expect(mergeKubeconfig(unmergeKubeconfig(first, "lenj", ""), lab("https://x"), "lenj", true).replaceAll('"', "")).toBe(first);
  });

  it("leaves a JSON file as JSON", () => {
    const added = mergeKubeconfig('{"apiVersion": "v1", "kind": "Config"}', lab("https://x"), "lenj", true);
    expect(JSON.parse(added).clusters).toMatchObject([{ name: "lenj", cluster: { server: "https://x" } }]);
    expect(JSON.parse(unmergeKubeconfig(added, "lenj", "")).clusters).toEqual([]);
  });

  it("is kept out of what is no kubeconfig", () => expect(() => mergeKubeconfig("{", lab("https://x"), "lenj", true)).toThrow());
});
