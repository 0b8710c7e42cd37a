// The conversions of printf, for the command and for awk.

/** Takes its arguments from the start of `values`. */
export function formatValues(format: string, values: string[], toNumber: (text: string) => number): string {
  return format.replace(/%([-0]?)(\d*)(?:\.(\d+))?(.)/g, (directive, flag: string, width: string, digits: string | undefined, type) => {
    if (type === "%") return "%";
    if (!"sdf".includes(type)) throw new Error(`${directive} is not supported`);
    const [value, precision] = [values.shift(), digits === undefined ? undefined : Number(digits)];
    const number = type === "s" ? 0 : toNumber(value ?? "0");
    const text = type === "s" ? (value ?? "").slice(0, precision) : type === "d" ? `${Math.trunc(number)}` : number.toFixed(precision ?? 6);
    return flag === "-" ? text.padEnd(Number(width)) : text.padStart(Number(width), flag || " ");
  });
}
