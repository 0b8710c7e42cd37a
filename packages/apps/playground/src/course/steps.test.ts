import { parseUnit } from "@lenj/course/file/parse-unit";
import { stepsOf } from "./steps.js";

const lesson = `# Title

Welcome.

## The ~spec~

~~~text
## not a heading
~~~

#### Detail

More.

## Practice

### Exercise 1: Try it

~~~sh
echo hello
~~~

<details><summary>Solution</summary>

~~~sh
kubectl delete pod a
~~~

</details>
<details><summary>Check</summary>

~~~yaml
- absent: pod/a
  message: It is gone
~~~

</details>
`.replaceAll("~", "`");
const unit = parseUnit({ path: "own.md", text: lesson }, 1);

it("starts a step at each heading of level 2 or 3 that has content", () => {
  expect(stepsOf(unit)).toMatchObject([
    { title: "Introduction", blocks: [{ markdown: expect.stringMatching(/^\s*Welcome\.\s*$/) }] },
    { title: "The spec", blocks: [{ markdown: expect.stringContaining("## not a heading") }, { markdown: "#### Detail\n\nMore.\n" }] },
    { title: "Exercise 1: Try it", blocks: [{ type: "script", text: "echo hello\n" }, { type: "task" }] },
  ]);
});

it("has one step for an incident", () => {
  expect(stepsOf({ ...unit, kind: "incident" })).toEqual([{ title: "Title", blocks: unit.blocks }]);
});
