// Why a lab did not start. `lenj up` prints the message; `lenj kind`, whose users have other remedies, makes its own from the members.
import { coded, messageOf } from "@lenj/base";

export class PortInUseError extends Error {
  constructor(
    /** The flag of `lenj up` that chose the port. */
    readonly flag: string,
    override readonly cause: unknown,
    remedy = `Choose another port with ${flag}.`,
  ) {
    super(coded("port-in-use", `Cannot start the lab: ${messageOf(cause)}. ${remedy}`));
  }
}

export class NotReadyError extends Error {
  constructor(
    readonly problem: string,
    advice: string,
    options: ErrorOptions,
  ) {
    super(`${problem}\n${advice}`, options);
  }
}
