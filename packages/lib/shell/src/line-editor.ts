// Turns a terminal's keys into lines, with cursor movement, history, its search, and completion.

export interface LineEditorOptions {
  /** Receives the echo, with CR LF line endings. */
  readonly write: (text: string) => void;
  readonly onLine: (line: string) => void;
  /** Ctrl-C. */
  readonly onInterrupt: () => void;
  /** Ctrl-D on an empty line. */
  readonly onEnd?: () => void;
  /** Candidates for the last word of the text before the cursor. */
  readonly complete?: (text: string) => Promise<readonly string[]> | readonly string[];
  /** The terminal's width. Without it, a line that wraps is redrawn incorrectly. */
  readonly columns?: () => number;
  readonly history?: readonly string[];
}

const escapeKey = "\x1b";
const csi = `${escapeKey}[`;
const keyPattern = new RegExp(`${escapeKey}[[O][\\d;]*.|${escapeKey}.?|\r\n|.`, "gsu");
const colorPattern = new RegExp(`${escapeKey}\\[[\\d;]*m`, "g");
/** The control key that has the same effect as each escape sequence. */
const controlOfSequence: Readonly<Record<string, string>> = { A: "P", B: "N", C: "F", D: "B", H: "A", F: "E", "3~": "delete" };

/** Splits input into keys; an escape sequence is one key. */
export const splitKeys = (input: string): string[] => input.match(keyPattern) ?? [];

export class LineEditor {
  readonly history: string[];
  #historyIndex: number;
  #prompt = "";
  #before = "";
  #after = "";
  /** What Ctrl-R searches for. Undefined outside a search. */
  #query: string | undefined;

  constructor(private readonly options: LineEditorOptions) {
    this.history = [...(options.history ?? [])];
    this.#historyIndex = this.history.length;
  }

  /** Shows the prompt at the start of a line, followed by what has been typed so far. */
  prompt(text: string): void {
    this.#prompt = text;
    this.#draw();
  }

  /** Removes the prompt and the typed text from the screen, until the next `prompt`. */
  erase(): void {
    this.options.write(`${move(this.#positionAfter(this.#before).row, "A")}\r${csi}J`);
  }

  input(keys: string): void {
    for (const key of splitKeys(keys)) {
      if (this.#query !== undefined && this.#onSearchKey(key, this.#query)) continue;
      if (key.startsWith(escapeKey)) this.#onControl(controlOfSequence[key.slice(2)]);
      else if (key === "\x7f") this.#onControl("H");
      else if (key < " ") this.#onControl(String.fromCharCode(key.charCodeAt(0) + 64));
      else this.#insert(key);
    }
  }

  /** As in bash, any other key ends the search, keeps the line that was found, and has its usual effect. Returns false for those. */
  #onSearchKey(key: string, query: string): boolean {
    if (key === "\x12") this.#search(query, this.#historyIndex - 1);
    else if (key === "\x7f") this.#search([...query].slice(0, -1).join(""), this.history.length);
    else if (key >= " ") this.#search(query + key, this.#historyIndex);
    else {
      this.erase();
      this.#query = undefined;
      this.#draw();
      return false;
    }
    return true;
  }

  /** Shows the latest line up to `lastIndex` that contains `query`. Without one, the line stays. */
  #search(query: string, lastIndex: number): void {
    const index = query === "" ? -1 : this.history.findLastIndex((line, at) => at <= lastIndex && line.includes(query));
    this.erase();
    this.#query = query;
    if (index >= 0) [this.#historyIndex, this.#before, this.#after] = [index, this.history[index] ?? "", ""];
    this.#draw();
  }

  get #shownPrompt(): string {
    if (this.#query === undefined) return this.#prompt;
    return `(${(this.#before + this.#after).includes(this.#query) ? "" : "failed "}reverse-i-search)\`${this.#query}': `;
  }

  #onControl(letter = ""): void {
    const [before, after] = [this.#before, this.#after];
    const [previous, next] = [[...before].at(-1) ?? "", [...after][0] ?? ""];
    const [head, tail] = [before.slice(0, before.length - previous.length), after.slice(next.length)];
    const actions: Readonly<Record<string, () => void>> = {
      A: () => this.#set("", before + after),
      B: () => this.#set(head, previous + after),
      C: () => this.#interrupt(),
      D: () => (before + after === "" ? this.options.onEnd?.() : this.#set(before, tail)),
      E: () => this.#set(before + after, ""),
      F: () => this.#set(before + next, tail),
      H: () => this.#set(head, after),
      I: () => void this.#complete(),
      J: () => this.#submit(),
      K: () => this.#set(before, ""),
      L: () => this.#draw(`${csi}H${csi}2J`),
      M: () => this.#submit(),
      N: () => this.#recall(1),
      P: () => this.#recall(-1),
      R: () => this.#search("", this.history.length),
      U: () => this.#set("", after),
      W: () => this.#set(before.replace(/\S*\s*$/, ""), after),
      delete: () => this.#set(before, tail),
    };
    actions[letter]?.();
  }

  #insert(text: string): void {
    if (this.#after !== "" || this.#positionAfter(this.#before + text).column === 0) this.#set(this.#before + text, this.#after);
    else {
      this.#before += text;
      this.options.write(text);
    }
  }

  #finishLine(echo: string): string {
    const line = this.#before + this.#after;
    this.options.write(`${this.#after}${echo}\r\n`);
    [this.#prompt, this.#before, this.#after] = ["", "", ""];
    return line;
  }

  #submit(): void {
    const line = this.#finishLine("");
    if (line.trim() !== "" && line !== this.history.at(-1)) this.history.push(line);
    this.#historyIndex = this.history.length;
    this.options.onLine(line);
  }

  #interrupt(): void {
    this.#finishLine("^C");
    this.#historyIndex = this.history.length;
    this.options.onInterrupt();
  }

  #recall(step: number): void {
    const index = this.#historyIndex + step;
    if (index < 0 || index > this.history.length) return;
    this.#historyIndex = index;
    this.#set(this.history[index] ?? "", "");
  }

  async #complete(): Promise<void> {
    const before = this.#before;
    const word = /\S*$/.exec(before)?.[0] ?? "";
    const candidates = ((await this.options.complete?.(before)) ?? []).filter((candidate) => candidate.startsWith(word));
    let common = candidates[0];
    if (common === undefined || before !== this.#before) return;
    for (const candidate of candidates) while (!candidate.startsWith(common)) common = common.slice(0, -1);
    if (candidates.length === 1 && !/[/=]$/.test(common)) common += " ";
    if (common === word) this.#draw(`${this.#after}\r\n${candidates.join("  ")}\r\n`);
    else this.#insert(common.slice(word.length));
  }

  #positionAfter(text: string): { row: number; column: number } {
    const columns = this.options.columns?.() ?? Number.POSITIVE_INFINITY;
    const width = [...(this.#shownPrompt.replace(colorPattern, "") + text)].length;
    return { row: Math.floor(width / columns), column: width % columns };
  }

  #set(before: string, after: string): void {
    this.erase();
    [this.#before, this.#after] = [before, after];
    this.#draw();
  }

  #draw(prefix = ""): void {
    const line = this.#before + this.#after;
    const [cursor, end] = [this.#positionAfter(this.#before), this.#positionAfter(line)];
    // A terminal keeps its cursor in a full row until another character arrives.
    const wrap = end.column === 0 && end.row > 0 ? " \r" : "";
    const back = this.#after === "" ? "" : `${move(end.row - cursor.row, "A")}\r${move(cursor.column, "C")}`;
    this.options.write(prefix + this.#shownPrompt + line + wrap + back);
  }
}

const move = (count: number, direction: string): string => (count === 0 ? "" : `${csi}${count}${direction}`);
