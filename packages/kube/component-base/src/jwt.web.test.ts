import * as node from "./jwt.js";
import * as web from "./jwt.web.js";

const claims = { sub: "system:serviceaccount:default:ü???>>>", exp: 1 };

it("signs the token that Node.js signs", () => {
  expect(web.signJWT(web.sharedKey("a"), claims)).toBe(node.signJWT(node.sharedKey("a"), claims));
});

it("accepts only an unchanged token of its key", () => {
  const keys = [web.sharedKey("a")];
  const token = node.signJWT(node.sharedKey("a"), claims);
  expect(web.verifyJWT(keys, token)).toEqual(claims);
  for (const other of ["", `${token}.`, token.replace(".e", ".f"), node.signJWT(node.sharedKey("b"), claims)])
    expect(web.verifyJWT(keys, other)).toBeUndefined();
});
