// The syntax of a command, as data, in commander's notation.

/** Throws an Error that says what it expects. */
export type Parser = (text: string) => unknown;

export interface ArgumentSyntax {
  /** `<required>`, `[optional]` or `[variadic...]`. */
  readonly usage: string;
  readonly help?: string;
  readonly parse?: Parser;
}

export interface OptionSyntax {
  /** Such as `--all` or `-n, --namespace <name>`. */
  readonly usage: string;
  readonly help: string;
  readonly parse?: Parser;
  readonly default?: string | boolean;
  readonly heading?: string;
}

export interface CommandSyntax {
  readonly name: string;
  readonly summary?: string;
  readonly description: string;
  readonly arguments?: readonly ArgumentSyntax[];
  readonly options?: readonly OptionSyntax[];
  /** An unknown option counts as an argument. */
  readonly allowsUnknownOptions?: boolean;
}

export interface Runnable<Context> extends CommandSyntax {
  /** `args` and `options` have the types that the syntax gives them. */
  run(context: Context, args: readonly unknown[], options: object): Promise<void> | void;
}

export const namespaceOption = (subject: string): OptionSyntax => ({
  usage: "-n, --namespace <name>",
  help: `namespace of ${subject} (default: that of kubectl's current context)`,
});
