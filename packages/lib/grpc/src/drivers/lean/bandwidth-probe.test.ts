import type { RpcServerStream } from "../../port.js";
import { frame, RawPeer, request } from "../../testing/raw-peer.js";
import { probePing } from "./bandwidth-probe.js";
import { frameType } from "./frames.js";
import { probeBytesMax, probeHoldMsMax } from "./limits.js";

const probe = frame(frameType.ping, 0, 0, probePing);
const ack = `ping ack ${probePing.toString("latin1")}`;

async function afterResponse(bytes: number): Promise<{ peer: RawPeer; stream: RpcServerStream<string> }> {
  let stream: RpcServerStream<string> | undefined;
  const peer = RawPeer.open({ list: (_text, given) => void (stream = given) }).send(request(1, "List", "all"));
  stream?.write("x".repeat(bytes));
  await peer.seenLater();
  return { peer, stream: stream as RpcServerStream<string> };
}

describe("grpc-go's bandwidth probe", () => {
  it("is acknowledged after a delay while responses are small", async () => {
    const { peer } = await afterResponse(10);
    expect(await peer.send(probe).seenLater()).toEqual([]);
    peer.clock.advance(probeHoldMsMax);
    expect(await peer.seenLater()).toEqual([ack]);
  });

  it("is acknowledged at once after a large response", async () => {
    const { peer } = await afterResponse(probeBytesMax);
    expect(peer.send(probe).seen()).toEqual([ack]);
  });

  it("is acknowledged once, with the next large response", async () => {
    const { peer, stream } = await afterResponse(10);
    peer.send(probe);
    stream.write("x".repeat(probeBytesMax));
    expect(await peer.seenLater()).toContain(ack);
    peer.clock.advance(probeHoldMsMax);
    expect(await peer.seenLater()).toEqual([]);
  });

  it("does not delay or reorder other pings", async () => {
    const { peer } = await afterResponse(10);
    expect(peer.send(probe, frame(frameType.ping, 0, 0, Buffer.from("12345678"))).seen()).toEqual([ack, "ping ack 12345678"]);
  });
});
