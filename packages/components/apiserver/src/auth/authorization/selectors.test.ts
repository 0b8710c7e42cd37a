import { fieldRequirements, labelRequirements, reviewedSelectors } from "./selectors.js";

const requirement = (key: string, operator: string, ...values: string[]): object => ({ key, operator, values });

describe("reviewedSelectors()", () => {
  it.each([
    ["nothing", {}, {}, []],
    ["text", { fieldSelector: { rawSelector: "a=b" }, labelSelector: { rawSelector: "c in (d)" } }, ["a=b", "c in (d)"], []],
    [
      "requirements",
      {
        fieldSelector: { requirements: [requirement("a", "In", "b,c"), requirement("d", "NotIn", "e")] },
        labelSelector: { requirements: [requirement("f", "In", "g", "h"), requirement("i", "Exists"), requirement("j", "DoesNotExist")] },
      },
      ["a=b\\,c,d!=e", "f in (g,h),i,!j"],
      [],
    ],
    [
      "what it cannot read",
      {
        fieldSelector: { requirements: [requirement("a", "In", "b"), requirement("a", "Exists")] },
        labelSelector: { requirements: [requirement("a", "Near", "b")] },
      },
      ["a=b", undefined],
      [
        "spec.resourceAttributes.fieldSelector partially ignored due to parse error",
        "spec.resourceAttributes.labelSelector ignored due to parse error",
      ],
    ],
  ])("reads %s", (_what, attributes, texts, problems) => {
    const [fieldSelector, labelSelector] = Array.isArray(texts) ? texts : [];
    expect(reviewedSelectors(attributes as never)).toMatchObject({ selectors: { fieldSelector, labelSelector }, problems });
  });

  it("keeps the order of requirements for a webhook, and sorts those of a text", () => {
    const requirements = [requirement("z", "In", "1"), requirement("a", "NotIn", "2")];
    expect(fieldRequirements(reviewedSelectors({ fieldSelector: { requirements } } as never).selectors)).toEqual(requirements);
    const labels = [requirement("l", "In", "b", "a")];
    expect(labelRequirements(reviewedSelectors({ labelSelector: { requirements: labels } } as never).selectors)).toEqual(labels);
    expect(fieldRequirements({ fieldSelector: "z=1,a!=2" })).toEqual([...requirements].reverse());
  });
});
