// A node's connection to its api-server, which ends with the node's power.
import { type ApiClient, ApiError } from "@lenj/client";

export class Plug implements ApiClient {
  readonly pulled: Promise<undefined>;
  #tell!: (nothing: undefined) => void;
  #isPulled = false;

  constructor(readonly client: ApiClient) {
    this.pulled = new Promise((resolve) => {
      this.#tell = resolve;
    });
  }

  /** From now on nothing gets through. */
  pull(): void {
    this.#isPulled = true;
    this.#tell(undefined);
  }

  get: ApiClient["get"] = (...call) => this.#through(() => this.client.get(...call));
  list: ApiClient["list"] = (...call) => this.#through(() => this.client.list(...call));
  create: ApiClient["create"] = (...call) => this.#through(() => this.client.create(...call));
  update: ApiClient["update"] = (...call) => this.#through(() => this.client.update(...call));
  patch: ApiClient["patch"] = (...call) => this.#through(() => this.client.patch(...call));
  delete: ApiClient["delete"] = (...call) => this.#through(() => this.client.delete(...call));
  deleteCollection: ApiClient["deleteCollection"] = (...call) => this.#through(() => this.client.deleteCollection(...call));
  watch: ApiClient["watch"] = (...call) => this.client.watch(...call);
  close: ApiClient["close"] = () => Promise.resolve();

  #through<T>(call: () => Promise<T>): Promise<T> {
    const status = { status: "Failure", code: 0, reason: "Unavailable", message: "the node has no power" };
    return this.#isPulled ? Promise.reject(new ApiError(status)) : call();
  }
}
