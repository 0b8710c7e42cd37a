import { mayUseImage, type PulledRecord, type PullSecret, recordPull } from "./pull-records.js";

const image = "reg.example.com:5000/team/app:1";
const secret = (name: string, credentialHash = `hash of ${name}`): PullSecret => ({
  uid: `uid-${name}`,
  namespace: "a",
  name,
  credentialHash,
});
const pulled = (with_: PullSecret | undefined, before?: PulledRecord): PulledRecord =>
  recordPull(before, { image, imageRef: "sha256:1", secret: with_, now: "2026-01-01T00:00:00Z" });

describe("an image that was pulled with a secret", () => {
  it.each<[string, PullSecret[], boolean]>([
    ["that secret", [secret("pull")], true],
    ["another one with the same credentials", [secret("copy", "hash of pull")], true],
    ["that secret with new credentials", [secret("pull", "rotated")], true],
    ["another one", [secret("other")], false],
    ["none", [], false],
  ])("for a pod with %s: %s", (_, secrets, expected) => expect(mayUseImage(pulled(secret("pull")), image, secrets)).toBe(expected));

  it("is open to all once it was pulled without", () => {
    const record = pulled(undefined, pulled(secret("pull")));
    expect(mayUseImage(record, "reg.example.com:5000/team/app:2", [])).toBe(true);
    expect(mayUseImage(pulled(secret("pull"), record), image, [])).toBe(true);
  });

  it("is not open under another name, or while nothing is known of the pull", () => {
    expect(mayUseImage(pulled(undefined), "reg.example.com:5000/other/app:1", [])).toBe(false);
    expect(mayUseImage(undefined, image, [secret("pull")])).toBe(false);
  });

  it("is open to the pods of every secret that it was pulled with", () => {
    const record = pulled(secret("second"), pulled(secret("first")));
    expect(["first", "second"].map((name) => mayUseImage(record, image, [secret(name)]))).toEqual([true, true]);
  });
});
