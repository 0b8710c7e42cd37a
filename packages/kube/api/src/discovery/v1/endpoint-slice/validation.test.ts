import { formatFieldError } from "@lenj/apimachinery";
import type { discoveryv1 } from "@lenj/proto/k8s";
import { validateSlice } from "./validation.js";

function slice(
  endpoint: discoveryv1.Endpoint,
  addressType: discoveryv1.AddressType = "IPv4",
  ports: discoveryv1.EndpointPort[] = [],
): discoveryv1.EndpointSlice {
  return { addressType, endpoints: [endpoint], ports };
}

it.each<[discoveryv1.AddressType, string, string[]]>([
  ["IPv4", "10.0.0.1", []],
  ["IPv6", "2001:db8::1", []],
  ["FQDN", "db.example.com", []],
  ["IPv4", "x", ["must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"]],
  ["IPv4", "2001:db8::1", ["must be an IPv4 address"]],
  ["IPv4", "0.0.0.0", ["may not be unspecified (0.0.0.0)"]],
  ["IPv4", "127.8.8.8", ["may not be in the loopback range (127.0.0.0/8, ::1/128)"]],
  ["IPv4", "169.254.169.254", ["may not be in the link-local range (169.254.0.0/16, fe80::/10)"]],
  ["IPv4", "224.0.0.1", ["may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)"]],
  ["IPv6", "::", ["may not be unspecified (::)"]],
  ["IPv6", "::1", ["may not be in the loopback range (127.0.0.0/8, ::1/128)"]],
  ["IPv6", "febf::1", ["may not be in the link-local range (169.254.0.0/16, fe80::/10)"]],
  ["IPv6", "::ffff:127.0.0.1", ["must not be an IPv4-mapped IPv6 address"]],
  ["IPv6", "2001:DB8::1", ['must be in canonical form ("2001:db8::1")']],
  ["FQDN", `${"a".repeat(64)}.com`, ["must be no more than 63 characters"]],
  ["FQDN", "db", ["should be a domain with at least two segments separated by dots"]],
])("an endpoint of type %s at %s", (type, address, messages) => {
  expect(validateSlice(slice({ addresses: [address] }, type)).map((error) => formatFieldError(error).replace(/^.*?".*?": /, ""))).toEqual(
    messages,
  );
});

it("checks names, ports and hints", () => {
  const endpoint = { addresses: ["10.0.0.1"], nodeName: "A", hostname: "a.b", hints: { forZones: [{ name: "a" }, { name: "a" }] } };
  const ports = [{ name: "a", protocol: "TCP" }, { name: "a", protocol: "TLS" }, { name: "" }] as discoveryv1.EndpointPort[];
  expect(validateSlice(slice(endpoint, "IPv4", ports)).map((error) => formatFieldError(error).slice(0, 60))).toEqual([
    'ports[1].name: Duplicate value: "a"',
    'ports[1].protocol: Unsupported value: "TLS": supported value',
    "ports[2].protocol: Required value",
    'endpoints[0].nodeName: Invalid value: "A": a lowercase RFC 1',
    'endpoints[0].hostname: Invalid value: "a.b": must not contai',
    'endpoints[0].hints.forZones[1].name: Duplicate value: "a"',
  ]);
});

it("leaves alone what was accepted once", () => {
  const old = slice({ addresses: ["127.0.0.1"] });
  expect(validateSlice({ ...old, metadata: { labels: { a: "b" } } }, old)).toEqual([]);
  expect(validateSlice(slice({ addresses: ["127.0.0.2"] }), old)).toHaveLength(1);
});
