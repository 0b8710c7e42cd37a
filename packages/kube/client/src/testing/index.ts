export { FakeApiClient, type FakeApiClientOptions, type FakeCall, type FakeVerb } from "./fake-api-client.js";
export { type CallFault, type ClientCall, FaultyClient, type FaultyClientOptions } from "./faulty-client.js";
export { matchesFieldSelector, matchesLabelSelector } from "./selectors.js";
export { settle } from "./settle.js";
