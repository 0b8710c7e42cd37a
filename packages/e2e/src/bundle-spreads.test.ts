// The rewrite that every bundle passes through.
const url = new URL("../../../scripts/dist/package/spreads.js", import.meta.url);
const { withStableSpreads } = (await import(url.href)) as { withStableSpreads: (code: string) => string };

describe("withStableSpreads()", () => {
  it.each(["a,b:1", "this.#a.b,...c", "f(a),b"])("rewrites {...%s}", (rest) => {
    expect(withStableSpreads(`x={...${rest}}`)).toBe(`x={...null,...${rest}}`);
  });

  it.each(["x={...a}", "x={a,...b,c}", "let{...a}=b,c", "({...a},b)=>a", "x=[...a,b]", 'x="{...}, or {..., a}"'])("keeps %s", (code) => {
    expect(withStableSpreads(code)).toBe(code);
  });
});
