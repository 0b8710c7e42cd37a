import packet, { type DecodedPacket, type Question } from "dns-packet";
import { encodeReply, refuseQuery } from "./respond.js";

const query = (question: Partial<Question> = {}, udpPayloadSize?: number, ednsVersion = 0): DecodedPacket =>
  packet.decode(
    packet.encode({
      type: "query",
      id: 7,
      flags: packet.RECURSION_DESIRED,
      questions: [{ name: "db.default.svc.cluster.local", type: "A", ...question }],
      additionals:
        udpPayloadSize === undefined
          ? []
          : [{ type: "OPT", name: ".", udpPayloadSize, extendedRcode: 0, ednsVersion, flags: 0, flag_do: false, options: [] }],
    }),
  );

const addresses = (count: number) =>
  Array.from({ length: count }, (_, n) => ({
    name: "db.default.svc.cluster.local",
    type: "A",
    ttl: 5,
    data: `10.244.${n >> 8}.${n & 255}`,
  }));

describe("encodeReply()", () => {
  it("fits 28 addresses into a plain UDP answer, since names are compressed", () => {
    const reply = encodeReply(query(), { rcode: "NOERROR", answers: addresses(28) }, "udp");
    expect(reply.length).toBeLessThanOrEqual(512);
    const decoded = packet.decode(reply);
    expect(decoded.flag_tc).toBe(false);
    expect(decoded.answers).toMatchObject(addresses(28));
  });

  it("sends what fits and says that there is more", () => {
    const reply = { rcode: "NOERROR", answers: addresses(200) } as const;
    const [plain, edns, tcp] = [
      encodeReply(query(), reply, "udp"),
      encodeReply(query({}, 2_048), reply, "udp"),
      encodeReply(query(), reply, "tcp"),
    ].map((bytes) => packet.decode(bytes));
    expect([plain?.flag_tc, edns?.flag_tc, tcp?.flag_tc]).toEqual([true, true, false]);
    expect([plain?.answers?.length, edns?.answers?.length, tcp?.answers?.length]).toEqual([29, 124, 200]);
  });

  it("says so, too, if only additional records are left out", () => {
    const decoded = packet.decode(encodeReply(query(), { rcode: "NOERROR", answers: addresses(1), additionals: addresses(200) }, "udp"));
    expect(decoded.flag_tc).toBe(true);
    expect(decoded.additionals?.length).toBeGreaterThan(10);
  });

  it("offers recursion only in responses from other servers", () => {
    const replies = [{ rcode: "NOERROR" }, { rcode: "NOERROR", isAuthoritative: false }] as const;
    expect(replies.map((reply) => packet.decode(encodeReply(query(), reply, "udp")).flag_ra)).toEqual([false, true]);
  });

  it("writes every kind of record so that it reads back the same", () => {
    const name = "a.default.svc.cluster.local";
    const answers = [
      { name, type: "CNAME", ttl: 5, data: "b.default.svc.cluster.local" },
      { name, type: "AAAA", ttl: 5, data: "fd00::1" },
      { name: "_x._tcp.a.default.svc.cluster.local", type: "SRV", ttl: 5, data: { priority: 0, weight: 100, port: 80, target: name } },
      { name: "1.0.96.10.in-addr.arpa", type: "PTR", ttl: 5, data: name },
      { name, type: "MX", ttl: 9, data: { preference: 1, exchange: "mail.test" } },
    ];
    expect(packet.decode(encodeReply(query(), { rcode: "NOERROR", answers }, "tcp")).answers).toMatchObject(answers);
  });

  it("refuses names that DNS cannot carry", () => {
    const answers = [{ name: `${"x".repeat(64)}.test`, type: "A", ttl: 5, data: "10.0.0.1" }];
    expect(() => encodeReply(query(), { rcode: "NOERROR", answers }, "udp")).toThrow("a label is longer than 63 bytes");
  });
});

describe("refuseQuery()", () => {
  it("passes a question of any type", () => {
    expect(refuseQuery(query({ type: "UNKNOWN_65" as "A" }))).toBeUndefined();
  });

  it("turns down other classes and versions of EDNS", () => {
    expect(refuseQuery(query({ class: "CH" }))).toEqual({ rcode: "REFUSED" });
    const newer = query({}, 1_232, 1);
    expect(refuseQuery(newer)).toEqual({ rcode: "BADVERS" });
    expect(packet.decode(encodeReply(newer, { rcode: "BADVERS" }, "udp")).additionals).toMatchObject([{ type: "OPT", extendedRcode: 1 }]);
  });
});
