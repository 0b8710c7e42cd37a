// Why a run is INCONCLUSIVE. docs/codes/experiments.yaml explains each code. Pure.

export type ReasonCode =
  | "no-baseline"
  | "fault-not-injected"
  | "fault-missed"
  | "fault-ended-early"
  | "cache-kept"
  | "step-ineffective"
  | "check-unusable"
  | "slow-pattern"
  | "client-failed"
  | "history-unchecked"
  | "bound-undecided"
  | "recovery-unproven"
  | "run-incomplete";

export interface Reason {
  readonly code: ReasonCode;
  readonly text: string;
}

export const reasonsOf = (code: ReasonCode, texts: readonly string[]): Reason[] => texts.map((text) => ({ code, text }));
