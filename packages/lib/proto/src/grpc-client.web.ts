import { unavailableInBrowser } from "@lenj/base";

export function makeGenericClientConstructor(_service: unknown, name: string): unknown {
  return class {
    constructor() {
      unavailableInBrowser(`open a gRPC connection to ${name}`);
    }
  };
}
