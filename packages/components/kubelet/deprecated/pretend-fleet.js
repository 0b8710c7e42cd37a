/** @deprecated Import @lenj/fake-nodes/fleet. */
export * from "@lenj/fake-nodes/fleet";
