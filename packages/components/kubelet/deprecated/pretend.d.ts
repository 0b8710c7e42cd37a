/** @deprecated Import @lenj/fake-nodes. */
export * from "@lenj/fake-nodes";
