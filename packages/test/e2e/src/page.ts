// The examples of a page of the manual, laid out and run as a reader would.

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { noteCommand } from "@lenj/base/testing";
import { repository } from "./lab.js";

export interface Page {
  /** A fenced block with a first line like `// web.test.mjs` or `# web.yaml`, by that name. */
  readonly files: ReadonlyMap<string, string>;
  /** The blocks for a shell, in order. */
  readonly commands: readonly string[];
}

export function readPage(path: string): Page {
  const files = new Map<string, string>();
  const commands: string[] = [];
  for (const [, language, text = ""] of readFileSync(`${repository}${path}`, "utf8").matchAll(/^```(\w+)\n(.*?)^```$/gms)) {
    const name = /^(?:\/\/|#) (\S+\.\w+)\n/.exec(text)?.[1];
    if (language === "sh") commands.push(text);
    else if (name !== undefined) files.set(name, text);
  }
  return { files, commands };
}

/** A folder with the page's files, in which the checkout's packages are installed. */
export class PageFolder implements Disposable {
  readonly path = mkdtempSync(`${tmpdir()}/lenj-page-`);

  constructor(page: Page, modules = `${repository}node_modules`) {
    for (const [name, text] of page.files) writeFileSync(`${this.path}/${name}`, text);
    symlinkSync(modules, `${this.path}/node_modules`);
  }

  /** Runs commands in one shell, as typed; returns what they said and the exit code. */
  run(commands: string): { readonly code: number | null; readonly output: string } {
    // A test runner that another one starts would report to it instead of ending with a code.
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    const { status, stdout, stderr } = spawnSync("bash", ["-e", "-c", commands], {
      cwd: this.path,
      encoding: "utf8",
      // Last, a kubectl for machines that have none.
      env: { ...env, PATH: `${this.path}/node_modules/.bin:${process.env["PATH"]}:${repository}dist/envtest` },
    });
    noteCommand(commands);
    return { code: status, output: `${stdout}${stderr}` };
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}
