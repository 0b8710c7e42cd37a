export {
  type Conversation,
  talkToCommand,
  talkToPort,
} from "./command-client.js";
