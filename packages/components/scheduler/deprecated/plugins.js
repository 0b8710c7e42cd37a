/** @deprecated Import @lenj/scheduler-framework/plugins. */
export * from "@lenj/scheduler-framework/plugins";
