// Door to key management services (proto/kms): their API, and the form of what they guard in the store.
export * from "./gen/wire/kms/v2/api.js";
export * from "./gen/wire/kms/v2/stored.js";
