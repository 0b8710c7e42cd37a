import { isAskedFor, parseProviders, parseResponse } from "./credential-provider.js";

const provider = `{ name: ecr, matchImages: ["*.dkr.ecr.*.example.com", "registry.test/team"], defaultCacheDuration: 12h,
  apiVersion: credentialprovider.kubelet.k8s.io/v1, args: [get], env: [{ name: HOME, value: /x }] }`;
const file = (providers: string): string =>
  `kind: CredentialProviderConfig\napiVersion: kubelet.config.k8s.io/v1\nproviders: [${providers}]\n`;
const [ecr] = parseProviders(file(provider)) as [ReturnType<typeof parseProviders>[number]];

describe("credential providers", () => {
  it("are asked for the images that they name", () => {
    expect(ecr).toMatchObject({ defaultCacheMs: 43_200_000, args: ["get"], env: { HOME: "/x" } });
    const images = ["1.dkr.ecr.eu.example.com/web:1", "registry.test/team/web:1", "registry.test/other/web:1", "example.com/web:1"];
    expect(images.map((image) => isAskedFor(ecr, image))).toEqual([true, true, false, false]);
  });

  it("say for what else their answer is good, and how long", () => {
    const answer = {
      kind: "CredentialProviderResponse",
      apiVersion: ecr.apiVersion,
      auth: { "registry.test": { username: "u", password: "p" } },
    };
    const read = (more: object): unknown => parseResponse(ecr, "registry.test/team/web:1", JSON.stringify({ ...answer, ...more }));
    expect(read({ cacheKeyType: "Registry", cacheDuration: "5m" })).toEqual({
      config: '{"auths":{"registry.test":{"username":"u","password":"p"}}}',
      cacheKey: "registry.test",
      cacheMs: 300_000,
    });
    expect(read({ cacheKeyType: "Image" })).toMatchObject({ cacheKey: "registry.test/team/web:1", cacheMs: 43_200_000 });
    expect(() => read({ cacheKeyType: "Moon" })).toThrow('did not return a valid cacheKeyType: "Moon"');
    expect(() => read({ apiVersion: "x" })).toThrow("did not match expected apiVersion");
  });

  it.each([
    ["kind: Pod", 'no kind "Pod": expected a CredentialProviderConfig'],
    [file(""), "providers: Required value: at least 1 item in plugins is required"],
    [file("{ name: a/b }"), 'providers[0].name: Invalid value: "a/b": must be the name of an executable'],
    [file("{ name: a, matchImages: [x] }"), "providers[0].defaultCacheDuration: Required value"],
  ])("are refused where they are wrong: %s", (text, message) => expect(() => parseProviders(text)).toThrow(message));
});
