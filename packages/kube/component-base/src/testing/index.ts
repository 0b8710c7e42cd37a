export { type TestCredentials, writeTestCredentials } from "./credentials.js";
