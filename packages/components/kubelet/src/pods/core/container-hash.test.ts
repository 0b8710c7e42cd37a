import { hashContainer, isMadeFrom } from "./container-hash.js";

const container = { name: "test_container", image: "foo/image:v1" };

describe("the hash of a container", () => {
  it("is the one that upstream's kubelet writes", () => {
    // The value that upstream pins in its own tests.
    expect(hashContainer(container)).toBe("8e45cbd0");
  });

  it.each([
    ["this", hashContainer(container)],
    ["an earlier", "a364ac34"],
    ["no", ""],
  ])("knows its container again by %s form", (_, hash) => expect(isMadeFrom(hash, container)).toBe(true));

  it("differs when the image or the name does", () => {
    expect(isMadeFrom(hashContainer({ ...container, image: "foo/image:v2" }), container)).toBe(false);
    expect(isMadeFrom(hashContainer({ ...container, name: "other" }), container)).toBe(false);
  });
});
