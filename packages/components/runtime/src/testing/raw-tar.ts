// Writes tar archives byte by byte, including forms that tar libraries do not write. All text is "latin1": one character is one byte.

export interface RawEntry {
  readonly name: string;
  /** The type flag; "0" by default. */
  readonly type?: string;
  readonly content?: string;
  readonly link?: string;
  readonly mode?: number;
  readonly owner?: number;
  readonly device?: readonly [major: number, minor: number];
  /** Written as a pax header before the entry. */
  readonly pax?: Readonly<Record<string, string>>;
}

export const rawTar = (entries: readonly RawEntry[]): Buffer => Buffer.concat([...entries.map(encodeEntry), Buffer.alloc(1024)]);

function encodeEntry(entry: RawEntry): Buffer {
  const { name, type = "0", content = "", link = "", mode = type === "5" ? 0o755 : 0o644, owner = 0, device = [0, 0], pax } = entry;
  const block = Buffer.alloc(512 + Math.ceil(content.length / 512) * 512);
  const put = (offset: number, text: string): void => void block.write(text, offset, "latin1");
  const octal = (value: number, digits: number): string => `${value.toString(8).padStart(digits, "0")}\0`;
  put(0, name);
  put(
    100,
    `${octal(mode, 7)}${octal(owner, 7)}${octal(owner, 7)}${octal(content.length, 11)}${octal(1_700_000_000, 11)}        ${type}${link}`,
  );
  put(257, "ustar\u000000");
  put(329, `${octal(device[0], 7)}${octal(device[1], 7)}`);
  put(
    148,
    octal(
      block.reduce((sum, byte) => sum + byte, 0),
      6,
    ),
  );
  put(512, content);
  if (pax === undefined) return block;
  return Buffer.concat([encodeEntry({ name: "pax", type: "x", content: Object.entries(pax).map(encodeRecord).join("") }), block]);
}

/** "<length> <key>=<value>\n", where the length counts the whole record. */
function encodeRecord([key, value]: [string, string]): string {
  const rest = ` ${key}=${value}\n`;
  let length = rest.length;
  while (`${length}${rest}`.length !== length) length++;
  return `${length}${rest}`;
}
