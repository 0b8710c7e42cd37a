import { compareKubeVersions } from "./kube-version.js";

describe("compareKubeVersions()", () => {
  it("puts stable versions first, newer ones before older ones, and other names last", () => {
    const versions = ["foo10", "v1", "v11alpha2", "v10", "v2", "v3beta1", "v10beta3", "foo1", "v12alpha1", "v11beta2"];
    expect(versions.sort(compareKubeVersions)).toEqual([
      "v10",
      "v2",
      "v1",
      "v11beta2",
      "v10beta3",
      "v3beta1",
      "v12alpha1",
      "v11alpha2",
      "foo1",
      "foo10",
    ]);
  });
});
