export {
  type ClientTLS,
  type CommandOutcome,
  type Conversation,
  type ForwardOutcome,
  talkToCommand,
  talkToPort,
} from "./command-client.js";
