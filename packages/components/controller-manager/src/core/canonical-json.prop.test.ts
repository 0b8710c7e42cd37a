// Equality against the text that it stands for.
import { canonicalJSON, SeededRandom } from "@lenj/base";
import { isSameJSON } from "./canonical-json.js";

const random = new SeededRandom(14);
const leaves = [undefined, null, 0, 1, "", "a", true, false] as const;

function make(depth: number): unknown {
  const kind = depth === 0 ? 2 : random.below(3);
  if (kind === 2) return leaves[random.below(leaves.length)];
  const members = Array.from({ length: random.below(3) }, () => make(depth - 1));
  if (kind === 0) return members;
  const keys = random.below(2) === 0 ? ["x", "y"] : ["y", "x"];
  return Object.fromEntries(members.map((member, position) => [keys[position], member]));
}

it("holds for the same values as equality of their texts", () => {
  const seen = { same: 0, different: 0 };
  for (let i = 0; i < 20_000; i++) {
    const [a, b] = [make(2), make(2)];
    const isSame = canonicalJSON(a) === canonicalJSON(b);
    seen[isSame ? "same" : "different"]++;
    if (isSameJSON(a, b) !== isSame) expect({ a, b, isSame: isSameJSON(a, b) }).toEqual({ a, b, isSame });
  }
  expect(Math.min(seen.same, seen.different)).toBeGreaterThan(100);
});
