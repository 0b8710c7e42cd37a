import { writeFirstCheck } from "@lenj/operator-check/init/drivers/init-check";

export async function initCheck(source: string, { output }: { readonly output: string }): Promise<void> {
  process.stdout.write(`${writeFirstCheck(source, output).join("\n")}\nReview the steps, then run: lenj check-operator ${output}\n`);
}
