// The one change that bundling makes to Lenj's own code.
import { lenjPath } from "@lenj/base/installation";

const { withStableSpreads } = (await import(lenjPath("scripts/dist/package/spreads.js"))) as {
  withStableSpreads: (code: string) => string;
};

describe("withStableSpreads()", () => {
  it.each(["a,b:1", "this.a.b,...c", "f(a),b"])("rewrites {...%s}", (rest) => {
    expect(withStableSpreads(`x={...${rest}}`)).toBe(`x={...__nothing, ...${rest}}`);
  });

  it.each(["x={...a}", "x={a,...b,c}", "let{...a}=b,c", "({...a},b)=>a", "x=[...a,b]", 'x="{...defaults,name}"', "x=/{...a,b}/"])(
    "keeps %s",
    (code) => {
      expect(withStableSpreads(code)).toBe(code);
    },
  );
});
