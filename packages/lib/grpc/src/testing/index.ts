export { ClientConnection, type ClientSide } from "../drivers/lean/client/client-connection.js";
export { ResponseHead } from "../drivers/lean/client/response-head.js";
export { encodeFields } from "../drivers/lean/hpack/encoder.js";
export { SendSide } from "../drivers/lean/sender.js";
export { runRpcServerContract } from "./driver-contract.js";
export { type DriverFactory, startTextServer, TextClient, type TextHandlers, type TextServer, textService } from "./text-service.js";
