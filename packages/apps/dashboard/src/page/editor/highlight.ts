// Highlights YAML line by line. CodeMirror's YAML grammar would add 15 kB to the playground's page, which has a size limit.
import type { Extension } from "@codemirror/state";
import { Decoration, MatchDecorator, ViewPlugin, type ViewUpdate } from "@codemirror/view";

/** Each group's name is a class in styles/code.css. */
const tokens = [
  /(?<comment>(?<!\S)#.*)/,
  /(?<key>(?<=^ *(?:- +)*|[{,] *)(?:[\w./-]+|"[^"]*"):(?= |$))/,
  /(?<string>(?<![^\s[{,:])(?:"(?:[^"\\]|\\.)*"|'[^']*'))/,
  /(?<literal>(?<=[:-] +)(?:-?[\d.]+|true|false|null)(?= *(?:$|[,}#])))/,
];

const decorator = new MatchDecorator({
  regexp: new RegExp(tokens.map(({ source }) => source).join("|"), "g"),
  decoration: ({ groups = {} }) => Decoration.mark({ class: `yaml-${Object.keys(groups).find((name) => groups[name])}` }),
});

export const highlightYAML: Extension = ViewPlugin.define(
  (view) => ({
    marks: decorator.createDeco(view),
    update(update: ViewUpdate): void {
      this.marks = decorator.updateDeco(update, this.marks);
    },
  }),
  { decorations: ({ marks }) => marks },
);
