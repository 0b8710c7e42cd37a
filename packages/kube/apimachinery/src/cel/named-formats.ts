// format.dns1123Label().validate(name): what Kubernetes asks of names, for expressions.

import { ArrayList, FormatValue, global, member, OptionalValue, type Overload, parseRequestURL } from "@lenj/cel";
import { formatCheck } from "../schema/custom/formats.js";
import { isLabelValue, isQualifiedName, nameIsDNS1035Label, nameIsDNSLabel, nameIsDNSSubdomain } from "../validation/names.js";

const known =
  (name: string, message: string): ((text: string) => string[]) =>
  (text) =>
    formatCheck(name)?.(text) === true ? [] : [message];

const formats: Readonly<Record<string, FormatValue>> = {
  dns1123Label: new FormatValue("DNS1123Label", 30, (text) => nameIsDNSLabel(text, false)),
  dns1123Subdomain: new FormatValue("DNS1123Subdomain", 60, (text) => nameIsDNSSubdomain(text, false)),
  dns1035Label: new FormatValue("DNS1035Label", 30, (text) => nameIsDNS1035Label(text, false)),
  qualifiedName: new FormatValue("QualifiedName", 60, isQualifiedName),
  dns1123LabelPrefix: new FormatValue("DNS1123LabelPrefix", 30, (text) => nameIsDNSLabel(text, true)),
  dns1123SubdomainPrefix: new FormatValue("DNS1123SubdomainPrefix", 60, (text) => nameIsDNSSubdomain(text, true)),
  dns1035LabelPrefix: new FormatValue("DNS1035LabelPrefix", 30, (text) => nameIsDNS1035Label(text, true)),
  labelValue: new FormatValue("LabelValue", 40, isLabelValue),
  uri: new FormatValue("URI", 1103, (text) => {
    const url = parseRequestURL(text);
    return typeof url === "string" ? [url] : [];
  }),
  uuid: new FormatValue("uuid", 70, known("uuid", "does not match the UUID format")),
  byte: new FormatValue("byte", 84, known("byte", "invalid base64")),
  date: new FormatValue("date", 71, known("date", "invalid date")),
  datetime: new FormatValue("datetime", 71, known("datetime", "invalid datetime")),
};

export const formatFunctions: readonly Overload[] = [
  ...Object.entries(formats).map(([name, format]) => global(`format.${name}`, `format.${name}`, "-> Format", () => format)),
  global("format.named", "format-named", "string -> optional(Format)", (name: string) =>
    Object.hasOwn(formats, name) ? new OptionalValue(formats[name] as FormatValue) : OptionalValue.none,
  ),
  member("validate", "format-validate", "Format, string -> optional(list(string))", (format: FormatValue, text: string) => {
    const messages = format.check(text);
    return messages.length === 0 ? OptionalValue.none : new OptionalValue(new ArrayList(messages));
  }),
];
