import { loopbackPortsOf } from "./loopback-ports.js";

const none = { setup: [], steps: [], probes: [], clients: [], faults: [] };

it.each([
  ["an HTTP probe", { probes: [{ check: { url: "http://shop.localhost:9080/" } }, { check: { url: "http://web:8080/" } }] }, [9080]],
  ["a command and its condition", { steps: [{ argv: ["nc", "127.0.0.1", "81"], when: { address: "localhost:82" } }] }, [81, 82]],
  ["a client", { clients: [{ argv: ["sh", "-c", "load [::1]:6379"] }] }, [6379]],
  ["the end of a fault", { faults: [{ until: { address: "localhost:83" } }] }, [83]],
  ["a command in a pod", { setup: [{ argv: ["curl", "localhost:8080"], in: "deployment/web" }] }, []],
])("finds the host's ports in %s", (_, parts, ports) => {
  expect(loopbackPortsOf({ ...none, ...parts } as never)).toEqual(ports);
});
