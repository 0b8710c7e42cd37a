import { connectOptions } from "./connect-options.js";

const kind = (name: string) => ({ group: "", version: "v1", kind: name });

describe("connectOptions()", () => {
  it("shows admission what exec and attach ask for", () => {
    const query = new URLSearchParams("container=web&stdin=true&stdout=1&stderr=false&command=sh&command=-c&command=ls");
    const asked = { apiVersion: "v1", container: "web", stdin: true, stdout: true };
    expect(connectOptions(kind("PodExecOptions"), query)).toEqual({ ...asked, kind: "PodExecOptions", command: ["sh", "-c", "ls"] });
    expect(connectOptions(kind("PodAttachOptions"), query)).toEqual({ ...asked, kind: "PodAttachOptions" });
  });

  it("names ports as numbers, and the path behind a proxy", () => {
    const ports = connectOptions(kind("PodPortForwardOptions"), new URLSearchParams("ports=80,443&ports=8080"));
    expect(ports).toMatchObject({ ports: [80, 443, 8080] });
    expect(connectOptions(kind("ServiceProxyOptions"), new URLSearchParams("path=/a"))).toMatchObject({ path: "/a" });
    expect(connectOptions(kind("NodeProxyOptions"), new URLSearchParams())).toEqual({ apiVersion: "v1", kind: "NodeProxyOptions" });
  });
});
