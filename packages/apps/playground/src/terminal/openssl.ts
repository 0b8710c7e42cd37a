// The commands of OpenSSL 3.0 that the Kubernetes documentation uses.
import type { Random } from "@lenj/base";
import { encodeBase64, encodeHex } from "@lenj/base/bytes";
import { resolvePath } from "@lenj/shell/files";
import { type Command, type Process, readAll } from "@lenj/shell/process";
import { generateKey, publicKeyOf } from "@lenj/virtual-lab/pki/rsa";
import * as x509 from "@lenj/virtual-lab/pki/x509";
import { readFile } from "./lenj-inspection.js";

interface Call extends Process {
  /** In the order of the command line, without the dash. */
  readonly options: ReadonlyMap<string, string>;
  readonly operand: string | undefined;
  readonly random: Random;
}

const usage = `Usage:
  openssl genrsa [-out FILE] [BITS]
  openssl req -new|-x509 -key FILE|-newkey rsa:BITS -nodes [-keyout FILE] -subj /CN=NAME/O=GROUP
      [-days N] [-out FILE]
  openssl req|x509 [-in FILE] [-noout] [-text] [-subject] [-issuer] [-dates] [-startdate] [-enddate]
  openssl rand -base64|-hex BYTES
Keys and random bytes follow from the cluster's seed. Use them only for practice.
`;
const dayMs = 86_400_000;
const randomBytesMax = 65_536;

export function createOpenSSL(random: Random): Command {
  const commands = new Map(Object.entries({ genrsa, req, x509: showCertificate, rand }));
  return async (caller) => {
    const [name = "help", ...words] = caller.args;
    const command = commands.get(name);
    if (caller.args.length === 0 || caller.args.some((word) => /^-*help$/.test(word))) caller.stdout(usage);
    else if (command === undefined) throw new Error(`The playground has no command "${name}". See \`openssl help\`.`);
    else {
      const call = { ...caller, ...parseOptions(words), random };
      write(call, call.options.get("out"), await command(call));
    }
    return 0;
  };
}

function parseOptions(words: string[]): Pick<Call, "options" | "operand"> {
  const options = new Map<string, string>();
  let operand: string | undefined;
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const name = word.replace(/^--?/, "");
    if (name === word) operand = word;
    else if (/^(in|out|key|newkey|keyout|subj|days)$/.test(name)) options.set(name, words.shift() ?? "");
    else if (/^(new|x509|nodes|noenc|sha256|batch|noout|text|subject|issuer|dates|startdate|enddate|base64|hex)$/.test(name))
      options.set(name, "");
    else throw new Error(`The playground does not support ${word}. See \`openssl help\`.`);
  }
  return { options, operand };
}

function write({ files, cwd, stdout }: Call, path: string | undefined, text: string): void {
  if (path === undefined || path === "-") stdout(text);
  else if (path !== "/dev/null") files.write(resolvePath(cwd, path), text);
}

const genrsa = ({ operand = "2048", random, clock }: Call): Promise<string> => generateKey(Number(operand), random, clock);

function rand({ options, operand, random }: Call): string {
  if (!(Number(operand) > 0 && Number(operand) <= randomBytesMax && (options.has("hex") || options.has("base64"))))
    throw new Error(`rand needs -base64 or -hex, and a number of bytes from 1 to ${randomBytesMax}`);
  const bytes = random.bytes(Number(operand));
  return options.has("hex") ? `${encodeHex(bytes)}\n` : encodeBase64(bytes).replace(/.{1,64}/g, "$&\n");
}

async function req(call: Call): Promise<string> {
  const { options, random, clock } = call;
  if (!["new", "newkey", "x509"].some((name) => options.has(name))) return await show(call, x509.parseRequest);
  const [name, keyFile] = [options.get("subj"), options.get("key")];
  if (name === undefined) throw new Error("The playground does not prompt for the subject. Add -subj /CN=NAME.");
  if (keyFile === undefined && !options.has("nodes") && !options.has("noenc"))
    throw new Error("The playground does not encrypt keys. Add -nodes.");
  const bits = (options.get("newkey") ?? "rsa:2048").replace("rsa:", "");
  const days = Number(options.get("days") ?? 30);
  if (!(days > 0 && days < 1e6)) throw new Error("-days must be from 1 to 999999");
  const subject = x509.encodeName(name);
  const key = keyFile === undefined ? await generateKey(Number(bits), random, clock) : readFile(call, keyFile);
  if (keyFile === undefined) write(call, options.get("keyout") ?? "privkey.pem", key);
  if (!options.has("x509")) return x509.createRequest(subject, key);
  const validity = { notBeforeMs: clock.wallMs(), notAfterMs: clock.wallMs() + days * dayMs };
  const extensions = [x509.basicConstraints(true)];
  return x509.createCertificate({ subject, issuer: subject, publicKey: publicKeyOf(key), extensions, ...validity }, key, random);
}

const showCertificate = (call: Call): Promise<string> => show(call, x509.parseCertificate);

async function show(call: Call, parse: typeof x509.parseRequest | typeof x509.parseCertificate): Promise<string> {
  const path = call.options.get("in") ?? "/dev/stdin";
  const pem = path === "/dev/stdin" ? await readAll(call.stdin) : readFile(call, path);
  const parsed = parse(pem);
  const subject = formatName(parsed.subject);
  const ending = `        Subject: ${subject}\n`;
  const parts: Record<string, string> = { subject: `subject=${subject}\n`, text: `Certificate Request:\n    Data:\n${ending}` };
  if ("issuer" in parsed) {
    const [issuer, start, end] = [formatName(parsed.issuer), formatTime(parsed.notBeforeMs), formatTime(parsed.notAfterMs)];
    Object.assign(parts, {
      issuer: `issuer=${issuer}\n`,
      startdate: `notBefore=${start}\n`,
      enddate: `notAfter=${end}\n`,
      dates: `notBefore=${start}\nnotAfter=${end}\n`,
      text: `Certificate:\n    Data:\n        Issuer: ${issuer}\n        Validity\n            Not Before: ${start}\n            Not After : ${end}\n${ending}`,
    });
  }
  return [...call.options.keys()].map((name) => parts[name] ?? "").join("") + (call.options.has("noout") ? "" : pem);
}

const formatName = (name: Uint8Array): string =>
  x509
    .decodeName(name)
    .map((pair) => pair.join(" = "))
    .join(", ");

const formatTime = (timeMs: number): string =>
  new Date(timeMs)
    .toUTCString()
    .replace(/.{5}(..) (...) (\d+) (\S+)/, "$2 $1 $4 $3")
    .replace(/^(...) 0/, "$1  ");
