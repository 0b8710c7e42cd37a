// Every example of the manual's pages that need no lab does what the page says.
import { PageFolder, readPage } from "./page.js";

describe.each(["docs/how-to/testing.md"])("%s", (path) => {
  const page = readPage(path);
  let folder: PageFolder;

  beforeAll(() => {
    folder = new PageFolder(page);
  });

  afterAll(() => folder[Symbol.dispose]());

  it("has examples", () => expect(page.commands.length).toBeGreaterThan(0));

  it.each(page.commands)(
    "%s",
    (commands) => {
      const { code, output } = folder.run(commands);
      if (code !== 0) throw new Error(output);
    },
    180_000,
  );
});
