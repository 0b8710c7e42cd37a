// The codecs that are not generated, for the benchmark that compares them with the alternatives.
export { encodeCommand } from "./core/command.js";
export { decodeFrame, encodeBatch } from "./drivers/peer/frame-codec.js";
export { encodeEvent, encodeEvents, encodeRange, encodeTxn } from "./services/answer-codec.js";
