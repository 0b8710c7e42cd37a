// An operator with webhooks and a service account reaches its application in a real pod, and the lab is left as it was.
import { describeLab, eventually, Lab, repository } from "./lab.js";

const file = `${repository}packages/tools/operator-check/testdata/project/lab.yaml`;

describeLab("lenj check-operator --lab", () => {
  it("starts each run clean, and deletes only what it created", async () => {
    const lab = await Lab.shared();
    await lab.namespace("sites");
    await lab.must(["-n", "sites", "create", "secret", "generic", "mine"]);
    // The reference runs are enough: each waits for the application's response.
    const { code, stdout, stderr } = await lab.lenj("check-operator", "--lab", "--list", file);
    expect({ code, stderr }).toMatchObject({ code: 0 });
    expect(stdout).toContain("create pods/shop");
    expect(await lab.must(["-n", "sites", "get", "pods,services,secrets", "-o", "name"])).toBe("secret/mine\n");
    const kinds = "crds,namespaces,clusterroles,clusterrolebindings,mutatingwebhookconfigurations";
    await eventually("the removal of the setup", async () => !/\/site-|\/sites\./.test(await lab.must(["get", kinds, "-o", "name"])));
    await lab.must(["delete", "namespace", "sites", "--wait=false"]);
  }, 400_000);
});
