import { isAuthenticated } from "./passwords.js";

const password = "a password that is longer than 16 bytes";
const basic = (credentials: string): string => `Basic ${Buffer.from(credentials).toString("base64")}`;
const check = (hash: string, header: string | undefined): Promise<boolean> =>
  isAuthenticated({ realm: "", users: new Map([["ada", hash]]) }, header);

// From openssl passwd, openssl sha1 and the C library's crypt().
it.each([
  "$apr1$Zx8.q1Lm$NydmgjeIc2IEEUSsMcEBJ0",
  "$1$abc$q0iClaew3GCMfQtAWxxvb1",
  "{SHA}sLNF7j5C4UZXt1jioqo1CChIQTM=",
  "$2y$05$abcdefghijklmnopqrstuu6Gsy61Di1wMl3d7RqsSQce8r50hD7oq",
  `{PLAIN}${password}`,
])("%s accepts only its user with its password", async (hash) => {
  const headers = [
    basic(`ada:${password}`),
    basic(`ada:${password}!`),
    basic(`bob:${password}`),
    basic(`ada:${hash}`),
    "Bearer x",
    undefined,
  ];
  expect(await Promise.all(headers.map((header) => check(hash, header)))).toEqual([true, false, false, false, false, false]);
});

it("a hash of an unknown format accepts nothing", async () =>
  expect([await check("secret", basic("ada:secret")), await check("", basic("ada:"))]).toEqual([false, false]));
