export {
  type Command,
  decodeCommandBody,
  decodeCommandHeader,
} from "./command.js";
export { isStoreError, StoreError, toGrpcStatus } from "./errors.js";
export { StateMachine } from "./state-machine.js";
