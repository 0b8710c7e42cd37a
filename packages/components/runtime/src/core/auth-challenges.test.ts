import { parseChallenges } from "./auth-challenges.js";

describe("parseChallenges()", () => {
  it("tells challenges in one line apart, whatever their values hold", () => {
    expect(
      parseChallenges('Basic realm="a, Bearer b", Bearer realm="https://auth.example/token",service=registry,scope="repository:a/b:pull"'),
    ).toEqual([
      { scheme: "basic", parameters: { realm: "a, Bearer b" } },
      { scheme: "bearer", parameters: { realm: "https://auth.example/token", service: "registry", scope: "repository:a/b:pull" } },
    ]);
  });

  it("reads schemes without parameters, and nothing", () => {
    expect(parseChallenges("Negotiate, BASIC")).toEqual([
      { scheme: "negotiate", parameters: {} },
      { scheme: "basic", parameters: {} },
    ]);
    expect(parseChallenges("")).toEqual([]);
  });
});
