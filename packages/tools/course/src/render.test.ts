import { renderBlocks } from "./render.js";

it("joins wrapped lines, but not those of headings, lists, tables and code", () => {
  const kept = "| a |\n| b |\n\n    one\n    two\n\n```go\nx\ny\n```\n";
  const markdown = `# Title\nOne\n\`two\`.\n\n- a\n  b\n- c\n\n${kept}`;
  expect(renderBlocks([{ type: "prose", isLabOnly: false, line: 1, markdown }])).toBe(`# Title\nOne \`two\`.\n\n- a b\n- c\n\n${kept}`);
});
