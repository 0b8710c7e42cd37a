// A command's exit status in the streaming protocols. Source: k8s.io/cri-streaming remotecommand.

export interface CommandStatus {
  readonly metadata: Record<string, never>;
  readonly status: "Success" | "Failure";
  readonly message?: string;
  readonly reason?: string;
  readonly details?: { readonly causes: readonly { readonly reason: string; readonly message: string }[] };
  readonly code?: number;
}

export function exitStatus(exitCode: number, command: readonly string[] = []): CommandStatus {
  if (exitCode === 0) return { metadata: {}, status: "Success" };
  return {
    metadata: {},
    status: "Failure",
    reason: "NonZeroExitCode",
    message: `command terminated with non-zero exit code: error executing command [${command.join(" ")}], exit code ${exitCode}`,
    details: { causes: [{ reason: "ExitCode", message: String(exitCode) }] },
  };
}

export function failureStatus(message: string): CommandStatus {
  return {
    metadata: {},
    status: "Failure",
    reason: "InternalError",
    message: `Internal error occurred: ${message}`,
    details: { causes: [{ reason: "", message }] },
    code: 500,
  };
}

/** Parses the status that ends a session. An empty one is a failure, because that is what a broken session looks like. */
export function parseStatus(text: string): CommandStatus {
  if (text === "") return failureStatus("the container runtime closed the session without reporting the command's exit status");
  try {
    const status = JSON.parse(text) as CommandStatus;
    if (status.status === "Success" || status.status === "Failure") return status;
  } catch {
    // Not a Status: the text itself is the message.
  }
  return failureStatus(text);
}
