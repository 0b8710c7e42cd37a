// Formats that strings of custom resources may be asked to have. Others in a schema are ignored.
// Source: k8s.io/kube-openapi pkg/validation/strfmt, k8s.io/apiextensions-apiserver pkg/apiserver/validation/formats.go.

import { parseIP } from "@lenj/base";
import { parseRequestURL, parseSchemaDuration } from "@lenj/cel";
import { isLongerThan } from "../../validation/names.js";

type Check = (text: string) => boolean;

const matching =
  (pattern: RegExp): Check =>
  (text) =>
    pattern.test(text);

const hostname =
  /^([a-zA-Z0-9\p{S}\p{L}]((-?[a-zA-Z0-9\p{S}\p{L}]{0,62})?)|([a-zA-Z0-9\p{S}\p{L}](([a-zA-Z0-9\-\p{S}\p{L}]{0,61}[a-zA-Z0-9\p{S}\p{L}])?)(\.)){1,}([a-zA-Z\p{L}]){2,63})$/u;
const creditCard =
  /^(?:4[0-9]{12}(?:[0-9]{3})?|5[1-5][0-9]{14}|6(?:011|5[0-9][0-9])[0-9]{12}|3[47][0-9]{13}|3(?:0[0-5]|[68][0-9])[0-9]{11}|(?:2131|1800|35\d{3})\d{11})$/;
const colorPart = "[ \\t\\n\\f\\r]*(0|[1-9]\\d?|1\\d\\d?|2[0-4]\\d|25[0-5])[ \\t\\n\\f\\r]*";
const shortName = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";
const uuid = (version: string, variant: string): Check =>
  matching(new RegExp(`^[0-9a-f]{8}-?[0-9a-f]{4}-?${version}[0-9a-f]{3}-?${variant}[0-9a-f]{3}-?[0-9a-f]{12}$`, "i"));

const checks: Readonly<Record<string, Check>> = {
  bsonobjectid: matching(/^[0-9a-fA-F]{24}$/),
  uri: (text) => typeof parseRequestURL(text) !== "string",
  email: isEmail,
  hostname: (text) => hostname.test(text) && !isLongerThan(255, text) && !text.split(".").some((part) => isLongerThan(63, part)),
  ipv4: (text) => text.includes(".") && parseLenientIP(text) !== undefined,
  ipv6: (text) => parseIP(text)?.family === "IPv6",
  cidr: isCIDR,
  mac: (text) =>
    /^(?:\w\w([:-]?)(?:\w\w\1)*\w\w|(?:\w{4}\.)+\w{4})$/.test(text) &&
    /^(?:[\da-f]{12}|[\da-f]{16}|[\da-f]{40})$/i.test(text.replace(/[:.-]/g, "")),
  uuid: uuid("[0-9a-f]", "[0-9a-f]"),
  uuid3: uuid("3", "[0-9a-f]"),
  uuid4: uuid("4", "[89ab]"),
  uuid5: uuid("5", "[89ab]"),
  isbn: (text) => isISBN10(text) || isISBN13(text),
  isbn10: isISBN10,
  isbn13: isISBN13,
  creditcard: isCreditCard,
  ssn: (text) => text.length === 11 && /^\d{3}[- ]?\d{2}[- ]?\d{4}$/.test(text),
  hexcolor: matching(/^#?([0-9a-fA-F]{3}|[0-9a-fA-F]{6})$/),
  rgbcolor: matching(new RegExp(`^rgb\\(${colorPart},${colorPart},${colorPart}\\)$`)),
  byte: matching(/^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=|[A-Za-z0-9+/]{4})$/),
  password: () => true,
  date: isDate,
  duration: (text) => parseSchemaDuration(text) !== undefined,
  datetime: isDateTime,
  k8sshortname: (text) => text.length <= 63 && new RegExp(`^${shortName}$`).test(text),
  k8slongname: (text) => text.length <= 253 && new RegExp(`^${shortName}(\\.${shortName})*$`).test(text),
};

/** The check of a format by its name, in which dashes do not count; undefined for names nobody knows. */
export function formatCheck(name: string): Check | undefined {
  const key = name.replaceAll("-", "");
  return Object.hasOwn(checks, key) ? checks[key] : undefined;
}

function isDate(text: string): boolean {
  const match = /^(\d{4})-(\d\d)-(\d\d)$/.exec(text);
  if (match === null) return false;
  const [year, month, day] = match.slice(1).map(Number) as [number, number, number];
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  return month >= 1 && month <= 12 && date.getUTCDate() === day && day > 0;
}

function isDateTime(text: string): boolean {
  const [date = "", time] = text.toLowerCase().split("t");
  const match = /^(\d\d):(\d\d):(\d\d)(?:.\d+)?(?:z|[+-]\d\d:\d\d)$/.exec(time ?? "");
  return match !== null && isDate(date) && Number(match[1]) <= 23 && Number(match[2]) <= 59 && Number(match[3]) <= 59;
}

/** Leading zeros do not count. */
function parseLenientIP(text: string): ReturnType<typeof parseIP> {
  return parseIP(text.replace(/\b0+(?=[\da-f])/gi, ""));
}

function isCIDR(text: string): boolean {
  const [, address = "", bits] = /^(.*)\/(\d+)$/.exec(text) ?? [];
  return Number(bits) <= (parseLenientIP(address)?.bits ?? -1);
}

/** One mailbox of RFC 5322, with or without a name, alone or as the only one of a group. Comments nest up to three deep. */
const mailbox = ((): RegExp => {
  const letter = String.raw`[^\x00-\x20\x7f()<>[\]:;@\\,."]`;
  const atom = String.raw`${letter}+(?:\.${letter}+)*`;
  const quotable = String.raw`(?:[^\x00-\x08\n-\x1f\x7f"\\]|\\[^\x00-\x08\n-\x1f\x7f])`;
  const comment = (inner = ""): string => String.raw`\((?:[^()\\]|\\.${inner && `|${inner}`})*\)`;
  const blank = `(?:[ \t]|${comment(comment(comment()))})`;
  const address = String.raw`(?:"${quotable}+"|${atom})@[ \t]*(?:${atom}|\[([^[\]]*)\])`;
  const word = `(?:${letter}|[.]|"${quotable}*")`;
  const name = `${word}(?:${word}|${blank})*`;
  const single = `[ \t]*(?:${address}|(?:${name})?<[ \t]*${address}>)${blank}*`;
  return new RegExp(`^(?:${single}|[ \t]*${name}:${single};${blank}*)$`, "s");
})();

function isEmail(text: string): boolean {
  const literals = mailbox.exec(text)?.slice(1);
  return literals?.every((literal) => literal === undefined || parseIP(literal) !== undefined) ?? false;
}

function isISBN10(text: string): boolean {
  const digits = text.replace(/[ \t\n\f\r-]+/g, "");
  if (!/^(?:[0-9]{9}X|[0-9]{10})$/.test(digits)) return false;
  const sum = [...digits].reduce((total, digit, i) => total + (i + 1) * (digit === "X" ? 10 : Number(digit)), 0);
  return sum % 11 === 0;
}

function isISBN13(text: string): boolean {
  const digits = text.replace(/[ \t\n\f\r-]+/g, "");
  return /^[0-9]{13}$/.test(digits) && [...digits].reduce((total, digit, i) => total + Number(digit) * (i % 2 === 0 ? 1 : 3), 0) % 10 === 0;
}

function isCreditCard(text: string): boolean {
  const digits = text.replace(/[^0-9]+/g, "");
  if (!creditCard.test(digits)) return false;
  const sum = [...digits].reverse().reduce((total, digit, i) => {
    const value = Number(digit) * (i % 2 === 0 ? 1 : 2);
    return total + (value > 9 ? value - 9 : value);
  }, 0);
  return sum % 10 === 0;
}
