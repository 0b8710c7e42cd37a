import { type AccessFacts, cookieName, cookieValue, decideAccess } from "./access.js";

const port = 4321;
const secret = "s3cret";
const page: AccessFacts = {
  host: `127.0.0.1:${port}`,
  origin: undefined,
  token: null,
  port,
  cookie: `a=b; ${cookieName(port)}=${cookieValue(secret)}`,
};
const change: AccessFacts = { ...page, isUpgrade: true, token: secret, origin: `http://127.0.0.1:${port}` };
const codeOf = (facts: AccessFacts): unknown => {
  const access = decideAccess(facts, secret);
  return typeof access === "string" ? access : access.code;
};

describe("access to the dashboard", () => {
  it("is for who has the token, in the address once and in a cookie after that", () => {
    expect(codeOf({ ...page, cookie: undefined, token: secret })).toBe("enters");
    expect(codeOf(page)).toBe("allowed");
    expect(codeOf({ ...page, cookie: undefined })).toBe(401);
    expect(codeOf({ ...page, cookie: undefined, token: "wrong" })).toBe(401);
    expect(codeOf({ ...page, cookie: `${cookieName(port)}=wrong` })).toBe(401);
  });

  it("opens a WebSocket only for the dashboard's own page", () => {
    expect(codeOf(change)).toBe("allowed");
    expect(codeOf({ ...change, origin: "http://example.org" })).toBe(403);
    expect(codeOf({ ...change, origin: `http://127.0.0.1:${port + 1}` })).toBe(403);
    expect(codeOf({ ...change, origin: undefined })).toBe(403);
    expect(codeOf({ ...change, token: null })).toBe(401);
  });

  it("answers under no foreign name", () => expect(codeOf({ ...page, host: `example.org:${port}` })).toBe(403));
});
