import packet, { type Packet } from "dns-packet";
import { AnswerCache } from "./answer-cache.js";
import { type Caching, cacheOf, cachingOf } from "./corefile/cache.js";
import { rotateInMessage } from "./raw-message.js";

const question = { name: "far.test", type: "A" } as const;
const soa = { mname: "a", rname: "b", serial: 1, refresh: 1, retry: 1, expire: 1, minimum: 7 };
const reply = (more: Partial<Packet>, flags = 0): Uint8Array => packet.encode({ type: "response", questions: [question], flags, ...more });
const address = (ttl: number, data = "192.0.2.1") => ({ ...question, ttl, data });

const caching = cachingOf(cacheOf(30), "far.test.") as Caching;

describe("AnswerCache", () => {
  let nowMs = 0;
  const keep = (message: Uint8Array): AnswerCache => {
    nowMs = 5_000;
    const cache = new AnswerCache(() => nowMs, caching);
    cache.put("q", message);
    return cache;
  };
  /** After so many seconds: the times to live that are left. */
  const leftAfter = (cache: AnswerCache, seconds: number): number[] | undefined => {
    nowMs = 5_000 + seconds * 1_000;
    const message = cache.get("q");
    return message && packet.decode(Buffer.from(message)).answers?.map((answer) => (answer as { ttl: number }).ttl);
  };

  it("limits the time to live of an answer that it must not keep", () => {
    const cache = new AnswerCache(() => 0, { ...caching, success: { ...caching.success, isKept: false } });
    expect(packet.decode(Buffer.from(cache.put("q", reply({ answers: [address(300)] })))).answers).toMatchObject([{ ttl: 30 }]);
    expect(cache.get("q")).toBeUndefined();
  });

  it("keeps an answer until its first record ends, and says what is left", () => {
    const cache = keep(reply({ answers: [address(20), address(12, "192.0.2.2")], additionals: [{ type: "OPT", name: "." } as never] }));
    expect(leftAfter(cache, 0)).toEqual([12, 12]);
    expect(leftAfter(cache, 11.5)).toEqual([1, 1]);
    expect(leftAfter(cache, 12)).toBeUndefined();
  });

  it("keeps nothing for less than five seconds", () => expect(leftAfter(keep(reply({ answers: [address(0)] })), 0)).toEqual([5]));

  it("keeps nothing for longer than half a minute", () => {
    const cache = keep(reply({ answers: [address(3_600)] }));
    expect(leftAfter(cache, 29)).toEqual([1]);
    expect(leftAfter(cache, 30)).toBeUndefined();
  });

  it("keeps that there is no such name for as long as the zone says", () => {
    const denied = reply({ authorities: [{ type: "SOA", name: "test", ttl: 7, data: soa }] }, 3);
    expect([leftAfter(keep(denied), 6), leftAfter(keep(denied), 7)]).toEqual([[], undefined]);
  });

  it.each([
    ["a server's trouble", reply({}, 2)],
    ["a denial without an end", reply({}, 3)],
    ["an answer that was cut", reply({ answers: [address(20)] }, packet.TRUNCATED_RESPONSE)],
    ["an answer that breaks off", reply({ answers: [address(20)] }).slice(0, -3)],
    ["what is no answer", new Uint8Array(3)],
  ])("keeps no %s", (_what, message) => expect(leftAfter(keep(message), 0)).toBeUndefined());
});

it("changes the order of the addresses in a response that is passed on", () => {
  const alias = { ...question, type: "CNAME", data: "other.test" } as const;
  const message = reply({ answers: [alias, ...[1, 2, 3].map((n) => address(9, `192.0.2.${n}`))] });
  const data = ["other.test", "192.0.2.2", "192.0.2.3", "192.0.2.1"];
  expect(packet.decode(Buffer.from(rotateInMessage(message, 1))).answers).toMatchObject(data.map((one) => ({ data: one })));
});
