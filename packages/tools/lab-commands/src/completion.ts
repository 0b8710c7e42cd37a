// Shell completion for `lenj`. Pure.

export interface CommandShape {
  readonly name: string;
  readonly options: readonly { readonly flags: readonly string[]; readonly takesValue: boolean }[];
  readonly commands: readonly CommandShape[];
  /** Names of its arguments: "process", "node". */
  readonly arguments: readonly string[];
}

/** The possible values of the argument with this name. */
export type Candidates = (argument: string) => readonly string[];

/** `words` are those after `lenj`; the last one is partial. If the result is empty, the shell completes file names. */
export function complete(root: CommandShape, words: readonly string[], candidates: Candidates): string[] {
  const typed = words.at(-1) ?? "";
  let command = root;
  let position = 0;
  let isValue = false;
  for (const word of words.slice(0, -1)) {
    if (isValue) isValue = false;
    else if (word.startsWith("-")) isValue = command.options.some(({ flags, takesValue }) => takesValue && flags.includes(word));
    else {
      const inner = position === 0 ? command.commands.find(({ name }) => name === word) : undefined;
      if (inner === undefined) position++;
      else command = inner;
    }
  }
  if (isValue) return [];
  const offered = typed.startsWith("-")
    ? command.options.flatMap(({ flags }) => flags.filter((flag) => flag.startsWith("--")))
    : [...command.commands.map(({ name }) => name), ...candidates(command.arguments[position] ?? "")];
  return offered.filter((word) => word.startsWith(typed));
}

const scripts: Readonly<Record<string, string>> = {
  bash: `_lenj() {
  local IFS=$'\\n'
  COMPREPLY=($(lenj complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -o default -F _lenj lenj
`,
  zsh: `#compdef lenj
_lenj() {
  local -a found
  found=(\${(f)"$(lenj complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if (( \${#found} )); then compadd -a found; else _files; fi
}
(( \${+functions[compdef]} )) || { autoload -Uz compinit && compinit }
compdef _lenj lenj
`,
  fish: `function __lenj_complete
  set -l before (commandline -opc)
  set -e before[1]
  lenj complete -- $before (commandline -ct) 2>/dev/null
end
complete -c lenj -a '(__lenj_complete)'
`,
};

/** Throws Error for a shell that is not known. */
export function formatCompletion(shell: string): string {
  const script = scripts[shell];
  if (script === undefined) throw new Error(`Unknown shell ${JSON.stringify(shell)}: must be one of ${Object.keys(scripts).join(", ")}`);
  return script;
}
