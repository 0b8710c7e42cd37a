// A named string format, such as `format.dns1123Label()`. The formats themselves are an extension; their cost is counted here.
import { formatTypeOf } from "../types.js";
import { CelObject, type Value } from "../values.js";

export class FormatValue extends CelObject {
  readonly type = formatTypeOf;
  constructor(
    readonly name: string,
    /** The pattern length that validating against this format is charged for. */
    readonly patternLength: number,
    readonly check: (text: string) => readonly string[],
  ) {
    super();
  }
  equals(other: Value): boolean {
    return other instanceof FormatValue && other.name === this.name;
  }
}
