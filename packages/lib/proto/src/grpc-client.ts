// The generated client classes are made with this function.
export { makeGenericClientConstructor } from "@grpc/grpc-js";
