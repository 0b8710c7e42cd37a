import { ciphers } from "./ciphers.js";

const hex = (text: string): Buffer => Buffer.from(text.replace(/\s/g, ""), "hex");

// The example of NaCl's own documentation.
const key = hex("1b27556473e985d462cd51197a9a46c76009549eac6474f206c4ee0844f68389");
const nonce = hex("69696ee955b62b73cd62bda875fc73d68219e0036b7a0b37");
const message =
  hex(`be075fc53c81f2d5cf141316ebeb0c7b5228c52a4c62cbd44b66849b64244ffce5ecbaaf33bd751a1ac728d45e6c61296cdc3c01233561f41db66cce314adb31
  0e3be8250c46f06dceea3a7fa1348057e2f6556ad6b1318a024a838f21af1fde048977eb48f59ffd4924ca1c60902e52f0a089bc76897040e082f937763848645e0705`);
const box =
  hex(`f3ffc7703f9400e52a7dfb4b3d3305d98e993b9f48681273c29650ba32fc76ce48332ea7164d96a4476fb8c531a1186ac0dfc17c98dce87b4da7f011ec48c972
  71d2c20f9b928fe2270d6fb863d51738b48eeee314a7cc8ab932164548e526ae90224368517acfeabd6bb3732bc0e9da99832b61ca01b6de56244a9e88d5f9b37973
  f622a43d14a6599b1f654cb45a74e355a5`);

describe("the secretbox provider", () => {
  const cipher = ciphers.secretbox(key);
  const stored = Buffer.concat([nonce, box]);

  it("encrypts and decrypts NaCl's example", () => {
    expect(cipher.seal(message, "", () => nonce)).toEqual(stored);
    expect(cipher.open(stored, "")).toEqual(message);
  });

  it.each([
    ["", "L/1UJVYPBguQiLpzXmQjBqV2obVrNy0Su4P3QVD2laPr7wryTJm7PQ=="],
    [
      "a stored Secret, long enough to span two blocks of the key stream: äöü",
      "g/Bumj96FFrBdWnWUcA/AmPIeQjXROCbWhCkPWIylU7FgVWuFtz9qkqMvHXxDML6GmojVrlFqnDdcQOo0p2BFzI3YpAnl+WupxX3L+RXUtZ1Lt9s7h73wT1y9zCfaRRVbOq1TH/QyrzOmfoX2O9URp0=",
    ],
  ])("decrypts %j as Lenj 0.1 stored it", (text, value) => {
    expect(ciphers.secretbox(Buffer.alloc(32, 7)).open(Buffer.from(value, "base64"), "").toString()).toBe(text);
  });

  it("rejects values that were changed, truncated or encrypted with another key", () => {
    expect(() => cipher.open(Buffer.concat([stored.subarray(0, 44), Buffer.from([1]), stored.subarray(45)]), "")).toThrow();
    expect(() => cipher.open(stored.subarray(0, 34), "")).toThrow();
    expect(() => ciphers.secretbox(Buffer.alloc(32)).open(stored, "")).toThrow();
  });

  it.each([0, 1, 15, 16, 31, 32, 33, 64, 100])("round-trips %i bytes at any offset in a buffer", (size) => {
    const text = Buffer.alloc(size + 1, 7).subarray(1);
    const prefixed = Buffer.concat([Buffer.from("k8s"), cipher.seal(text, "", () => nonce)]);
    expect(cipher.open(prefixed.subarray(3), "")).toEqual(text);
  });
});
