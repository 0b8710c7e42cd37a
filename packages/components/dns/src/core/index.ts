export { answerQuestion } from "./answers.js";
export type { ClusterView } from "./cluster-names.js";
export type { DNSRecord } from "./records.js";
