// The contract that every backend must pass.
export { type ContractCase, contract, type Probe } from "../backends/testing/contract.js";
