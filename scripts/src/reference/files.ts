// The reference of a file format, from its declaration.
import type { Field, Format } from "../surface/formats.js";
import { code, link, table } from "./markdown.js";

const header = ["Key", "Value", "Description"];

/** Each shape with a title gets a section. The keys of the others are listed where they are used. */
export function fileReference(title: string, introduction: string, format: Format): string[] {
  const sections = new Set([format]);
  const linkTo = (section: Format): string => {
    sections.add(section);
    return link(section.title ?? "");
  };
  const valueOf = ({ expected, shape, isList }: Field): string => {
    const nested = shape && `${isList ? "a list of " : ""}${shape.title === undefined ? "a mapping" : linkTo(shape)}`;
    return [expected, nested].filter(Boolean).join("; or ");
  };
  const rowsOf = ({ fields = {}, includes = [], oneOf = {} }: Format, prefix = "", selector?: string): string[][] => [
    ...Object.entries(fields).flatMap(([name, field]) => {
      const remark =
        field.default !== undefined
          ? `Default: ${code([field.default].flat().join(", "))}.`
          : field.isRequired && name !== selector
            ? "Required."
            : "";
      const row = [code(prefix + name), valueOf(field), `${field.help} ${remark}`];
      return [row, ...(field.shape !== undefined && field.shape.title === undefined ? rowsOf(field.shape, `${prefix}${name}.`) : [])];
    }),
    ...includes.flatMap((part) =>
      part.title === undefined ? rowsOf(part, prefix, selector) : [[code(`${prefix}...`), "", `The keys of ${linkTo(part)}.`]],
    ),
    ...Object.entries(oneOf).flatMap(([key, one]) =>
      rowsOf(one, prefix, key).map(([name = "", value = "", help = ""], index) => {
        const others = Object.keys(oneOf).filter((other) => other !== key);
        return [name, value, index === 0 ? `${help} Required without ${others.map(code).join(" or ")}.` : help];
      }),
    ),
  ];
  const blocks = [`# ${title}`, introduction];
  for (const section of sections) {
    const { oneOf = {}, ...common } = section;
    const keys = Object.keys(oneOf);
    if (section !== format) blocks.push(`## ${section.title}`);
    blocks.push(...table(header, rowsOf(common)));
    if (keys.length > 0) blocks.push(`It has exactly one of the keys ${keys.map(code).join(", ")}.`);
    for (const [key, one] of Object.entries(oneOf))
      blocks.push(
        `${section === format ? "##" : "###"} ${key}`,
        ...table(
          header,
          rowsOf(one, "", key).toSorted((a, b) => Number(b[0] === code(key)) - Number(a[0] === code(key))),
        ),
      );
  }
  return blocks;
}
