export { daemonPod, fitsOf, nodeOf } from "../controllers/daemonset/daemon-pods.js";
export { claimsOf, memberPod } from "../controllers/statefulset/identity.js";
