/** @deprecated Import @lenj/scheduler-framework. */
export * from "@lenj/scheduler-framework";
