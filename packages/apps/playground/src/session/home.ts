// The student's home directory.
import type { CourseFiles, Unit } from "@lenj/course/unit";
import { MemoryFiles, resolvePath } from "@lenj/shell/files";

/** Texts by their path. */
export type Texts = Readonly<Record<string, string>>;

/** What a session starts with. */
export interface Content {
  /** Relative to the home directory: "examples/pod.yaml". */
  readonly examples: Texts;
  readonly course: CourseFiles;
}

/** What the page embeds. The build parses the units, so that the course is there before the cluster. */
export interface PageContent {
  readonly examples: Texts;
  /** Each unit stands beside its text, so that gzip stores their words only once. */
  readonly files: readonly { readonly path: string; readonly text: string; readonly unit: Unit }[];
  readonly diagrams: Texts;
  /** The manual's page on the playground. */
  readonly manual: string;
}

export const home = "/home/student";

export const shortenPath = (path: string): string => (`${path}/`.startsWith(`${home}/`) ? `~${path.slice(home.length)}` : path);

/** As one word for the shell. */
export const quote = (word: string): string => (/^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** The command that changes to the directory of a lesson or incident. */
export const enterDirectory = (name: string): string => `mkdir -p ~/${quote(name)} && cd ~/${quote(name)}`;

export class HomeFiles extends MemoryFiles {
  constructor(private readonly examples: Texts) {
    super();
    for (const directory of [home, "/tmp"]) this.createDirectory(directory);
    for (const [path, text] of Object.entries(examples)) this.save(resolvePath(home, path), text);
  }

  isExample(path: string, text: string): boolean {
    return this.examples[path.replace(`${home}/`, "")] === text;
  }

  /** Also creates the file's directory. */
  save(path: string, text: string): void {
    this.createDirectory(resolvePath(path, ".."));
    this.write(path, text);
  }

  /** All files below a directory. */
  entries(directory = "/"): [path: string, text: string][] {
    return this.list(directory).flatMap((name): [string, string][] => {
      const path = resolvePath(directory, name);
      return this.typeOf(path) === "directory" ? this.entries(path) : [[path, this.read(path)]];
    });
  }
}
