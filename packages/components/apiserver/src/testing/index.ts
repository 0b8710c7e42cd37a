export { controllerRoles } from "../auth/rbac/bootstrap-policy/controller-roles.js";
export { GuardedWriter } from "../drivers/store/guarded-write.js";
export { MemoryStorage } from "./memory-storage.js";
export { startTestAssembly, type TestAssembly } from "./test-assembly.js";
export { TestFront } from "./test-front.js";
export { TestServer } from "./test-server.js";
