export { fieldsOf } from "./configuration-fields.js";
export { type ExtenderSettings, type PEM, parseExtenders } from "./extender-settings.js";
export { type Profile, parseConfiguration } from "./profiles.js";
