import { RPCLogQuery, validateLogOptions } from "./log-options.js";

describe("validateLogOptions()", () => {
  it.each(["stream=Stderr", "stream=All", "stream="])("refuses %s", (query) => {
    expect(() => validateLogOptions(new URLSearchParams(query), "p")).toThrow(
      'PodLogOptions "p" is invalid: stream: Forbidden: may not be specified',
    );
  });

  it("lets the gRPC method select a stream", () => expect(() => validateLogOptions(new RPCLogQuery("stream=Stderr"), "p")).not.toThrow());
});
