// JWT auth tokens: any member with the key can verify one, so no token is stored.
// Source: etcd server/auth/jwt.go.
import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Clock } from "@lenj/base";
import { signJWT, verifyJWT } from "@lenj/component-base/jwt";
import type { AuthIdentity } from "../../core/auth/auth-state.js";
import { StoreError } from "../../core/errors.js";
import type { JWTOptions } from "./token-options.js";

export class JWTTokens {
  readonly #signingKey: KeyObject | undefined;
  readonly #checkingKey: KeyObject;

  constructor(
    readonly options: Pick<JWTOptions, "method" | "ttlMs">,
    keys: { readonly signing: KeyObject | undefined; readonly checking: KeyObject },
    private readonly clock: Clock,
  ) {
    this.#signingKey = keys.signing;
    this.#checkingKey = keys.checking;
  }

  /** Throws what the system or the key format says; CONFIG_INVALID when the keys do not belong together. */
  static fromFiles(options: JWTOptions, clock: Clock): JWTTokens {
    const { method, publicKeyFile, privateKeyFile } = options;
    if (method.startsWith("HS")) {
      const secret = createSecretKey(readFileSync(privateKeyFile));
      return new JWTTokens(options, { signing: secret, checking: secret }, clock);
    }
    const signing = privateKeyFile === "" ? undefined : createPrivateKey(readFileSync(privateKeyFile));
    const given = publicKeyFile === "" ? undefined : createPublicKey(readFileSync(publicKeyFile));
    const derived = signing === undefined ? undefined : createPublicKey(signing);
    const checking = given ?? derived;
    if (checking === undefined) throw new StoreError("CONFIG_INVALID", "auth: missing key data");
    if (given !== undefined && derived !== undefined && !given.equals(derived))
      throw new StoreError("CONFIG_INVALID", "auth: public and private keys don't match");
    return new JWTTokens(options, { signing, checking }, clock);
  }

  /** Throws TOKEN_VERIFY_ONLY when this member has no key to sign with. */
  issue(identity: AuthIdentity): string {
    if (this.#signingKey === undefined) throw new StoreError("TOKEN_VERIFY_ONLY");
    const expirySeconds = Math.floor((this.clock.wallMs() + this.options.ttlMs) / 1_000);
    return signJWT({ algorithm: this.options.method, key: this.#signingKey }, { ...identity, exp: expirySeconds }, { typ: "JWT" });
  }

  /** Undefined when the token is invalid or has expired. */
  identify(token: string): AuthIdentity | undefined {
    const { username, revision, exp, nbf } = verifyJWT([{ algorithm: this.options.method, key: this.#checkingKey }], token) ?? {};
    const nowSeconds = this.clock.wallMs() / 1_000;
    if (typeof exp === "number" && exp <= nowSeconds) return undefined;
    if (typeof nbf === "number" && nbf > nowSeconds) return undefined;
    return typeof username === "string" && typeof revision === "number" ? { username, revision } : undefined;
  }
}
