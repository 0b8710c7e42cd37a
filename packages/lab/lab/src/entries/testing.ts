// The contract that every backend must pass.
export { type ContractCase, contract, exampleFault, type Probe } from "../backends/testing/contract.js";
