import { parseRegistryHosts } from "./registry-hosts.js";

it("keeps the order of the hosts, and applies each one's settings", () => {
  const text = `server = "https://registry-1.docker.io"
[host."http://kind-registry:5000"]
[host."cache.example.com/hub/"]
  capabilities = ["pull"]
  ca = ["ca.pem", "/etc/other.pem"]
[host."https://push.example.com"]
  capabilities = ["push"]
[host."https://proxy.example.com/v2/hub"]
  override_path = true
  skip_verify = true`;
  const plain = { resolves: true, skipsVerify: false, authorities: [] };
  expect(parseRegistryHosts(text, "/d")).toEqual({
    server: { ...plain, root: "https://registry-1.docker.io/v2" },
    mirrors: [
      { ...plain, root: "http://kind-registry:5000/v2" },
      { ...plain, root: "https://cache.example.com/hub/v2", resolves: false, authorities: ["/d/ca.pem", "/etc/other.pem"] },
      { ...plain, root: "https://proxy.example.com/v2/hub", skipsVerify: true },
    ],
  });
});

it.each([
  ["host = 1", "must be a table"],
  ['[host."a".header]\nx = "y"', "does not support the key header"],
  ["[host", "Invalid TOML"],
])("rejects %j", (text, message) => expect(() => parseRegistryHosts(text, "/d")).toThrow(message));
