import { SystemRandom } from "@lenj/base";
import { LostResponses } from "./lost-responses.js";

const [ack, push, reset] = [0x10, 0x18, 0x04];

function segment(isFromPod: boolean, flags: number, data: string): Buffer {
  const packet = Buffer.concat([Buffer.alloc(40), Buffer.from(data)]);
  packet.writeUInt8(0x45, 0);
  packet.writeUInt16BE(80, isFromPod ? 20 : 22);
  packet.writeUInt16BE(40_000, isFromPod ? 22 : 20);
  packet.set([0x50, flags], 32);
  return packet;
}

it("lets the pod reset a client that has ignored its first reset, and never lets the response through", () => {
  const responses = new LostResponses({ port: 80 }, new SystemRandom());
  const steps = [
    [false, push, "request", "accept"],
    [true, ack, "", "drop"],
    [true, push, "response", "drop"],
    [false, push, "request", "reject"],
    [false, push, "request", "reject"],
    [true, push, "response", "reject"],
    [false, push, "request", "accept"],
    [true, push, "response", "reject"],
    [true, reset, "", "accept"],
  ] as const;
  const decisions = steps.map(([isFromPod, flags, data]) => responses.decide(segment(isFromPod, flags, data), isFromPod));
  expect(decisions).toEqual(steps.map((step) => step[3]));
});
