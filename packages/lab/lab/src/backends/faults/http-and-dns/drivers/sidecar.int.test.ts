// The real proxy in a network namespace whose rules lead to a sidecar. Outside it there is only TLS, so no request succeeds without the sidecar.
import { fileURLToPath } from "node:url";
import { programFile } from "@lenj/base/programs";
import { describeNeeding } from "@lenj/base/testing";
import { run } from "../../../../host/drivers/run.js";

const scenario = fileURLToPath(new URL("../../../../../testdata/mesh/scenario.mjs", import.meta.url));

const outgoingRules = (iptables: string): string => `
  ${iptables} -t nat -A OUTPUT -m owner --gid-owner 1337 -j RETURN
  ${iptables} -t nat -A OUTPUT -o lo -j RETURN
  ${iptables} -t nat -A OUTPUT -p udp --dport 53 -j REDIRECT --to-ports 15053
  ${iptables} -t nat -A OUTPUT -p tcp -j REDIRECT --to-ports 15001`;
const redirect = (iptables: string): string => `${iptables} -t nat -A PREROUTING -p tcp -j REDIRECT --to-ports 15006
  ${outgoingRules(iptables)}`;
const zones = `
  iptables-nft -t raw -A OUTPUT -p udp --dport 53 -m owner --gid-owner 1337 -j CT --zone 1
  iptables-nft -t raw -A OUTPUT -p udp --sport 15053 -j CT --zone 2
  iptables-nft -t raw -A OUTPUT -p udp --dport 53 -j CT --zone 2
  iptables-nft -t raw -A PREROUTING -p udp --sport 53 -i eth0 -j CT --zone 1`;
const transparent = `ip rule add fwmark 1337 lookup 133; ip route add local default dev lo table 133
  nft 'table ip mesh {
    chain in { type filter hook prerouting priority mangle
      iif lo meta mark 1337 ct mark set 1337 return
      iif lo meta mark 1338 meta l4proto tcp tproxy to :15001 return
      iif eth0 tcp dport 8080 tproxy to :15006
    }
    chain out { type route hook output priority mangle
      ct mark 1337 meta mark set 1337
    }
  }'`;
const transparentOutgoing = `; ip rule add fwmark 1338 lookup 133
  nft add rule ip mesh out oif eth0 meta skgid != 1337 tcp dport 8080 meta mark set 1338
  iptables-nft -t nat -A OUTPUT -p udp --dport 53 -m owner ! --gid-owner 1337 -j REDIRECT --to-ports 15053`;

const observe = async (
  rules: string,
  source: string,
  more: { isLate?: boolean; version?: "2"; isCleartext?: boolean } = {},
): Promise<unknown> => {
  const settings = JSON.stringify({ intercept: programFile("lab/dist/bin/intercept.js"), rules, source, ...more });
  return JSON.parse(
    await run("unshare", ["--net", "--mount", "--pid", "--kill-child", "--mount-proc", process.execPath, scenario, settings]),
  );
};

/** Pairs are incoming and outgoing. A body has the address that the server saw, and only the sidecar gives an address that ends in 99. */
function expected(sidecar: string, open = [503, 503]): unknown {
  const both = ([incoming, outgoing]: number[]): string[] => [`${incoming} ${sidecar}`, `${outgoing} 10.9.0.1`];
  const again = (results: string[]): string[] => results.map((result) => `${result} again`);
  const fine = both([200, 200]);
  return {
    spared: fine,
    hit: both([503, 503]),
    open: again(both(open)),
    next: again(both(open)),
    names: ["192.0.2.99", "ESERVFAIL"],
    hits: [2 + 2 * open.filter((code) => code === 503).length, 1],
    after: [...fine, ...again(fine), "192.0.2.99", "192.0.2.99"],
  };
}

describeNeeding(["root", "ip", "nft", "iptables", "openssl", "python"], "HTTP and DNS faults on a pod with a sidecar", () => {
  it.each([
    ["iptables-legacy", redirect("iptables-legacy"), "own-address", "10.9.0.1"],
    ["iptables-nft with conntrack zones", redirect("iptables-nft") + zones, "loopback-source", "127.0.0.6"],
    ["TPROXY for incoming connections", transparent + outgoingRules("iptables-nft"), "client-address", "10.9.0.2"],
  ])(
    "act once, between it and the application: %s",
    async (_, rules, source, address) => expect(await observe(rules, source)).toEqual(expected(address)),
    120_000,
  );

  it("leave its own open connections alone, if the mesh does not encrypt them", async () => {
    const rules = transparent + outgoingRules("iptables-nft");
    expect(await observe(rules, "client-address", { isCleartext: true })).toEqual(expected("10.9.0.2"));
  }, 120_000);

  it("affect only the new connections that TPROXY leads out through it", async () => {
    expect(await observe(transparent + transparentOutgoing, "client-address")).toEqual(expected("10.9.0.2", [503, 200]));
  }, 120_000);

  it("answer a request on an open HTTP/2 connection through it, and hit the next one", async () => {
    expect(await observe(redirect("iptables-nft"), "own-address", { version: "2" })).toMatchObject({
      hit: ["503 10.9.0.1", "503 10.9.0.1"],
      open: ["200 10.9.0.1 again", "200 10.9.0.1 again"],
      next: ["503 10.9.0.1", "503 10.9.0.1"],
    });
  }, 120_000);

  it("follow a redirection that begins during the fault", async () => {
    expect(await observe(redirect("iptables-nft"), "own-address", { isLate: true })).toEqual(expected("10.9.0.1"));
  }, 120_000);

  it("leave the outgoing connections of a user alone whom the pod redirects, if it does not redirect the proxy's", async () => {
    const rules = `iptables-nft -t nat -A PREROUTING -p tcp -j REDIRECT --to-ports 15006
      iptables-nft -t nat -A OUTPUT -p tcp --dport 8080 -m owner --uid-owner 1000 -j REDIRECT --to-ports 15001`;
    expect(await observe(rules, "own-address")).toMatchObject({ hit: ["503 10.9.0.1", "200 10.9.0.1"] });
  }, 120_000);
});
