import { FastClock } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { type KubeObject, resources, unavailableError } from "@lenj/client";
import { FakeApiClient } from "@lenj/client/testing";
import { AccountToken } from "./account-token.js";

const minuteMs = 60_000;

/** Gives tokens of an hour to the service accounts that it has. */
class Issuer extends FakeApiClient {
  given = 0;

  override async create<T extends KubeObject, R extends KubeObject = T>(...call: Parameters<FakeApiClient["create"]>): Promise<R> {
    const [resource, object, options] = call;
    if (options?.subresource !== "token") return super.create<T, R>(resource, object as T, options);
    await this.get(resource, { namespace: options.namespace ?? "", name: options.name ?? "" });
    this.given += 1;
    const expirationTimestamp = new Date(this.clock.wallMs() + 60 * minuteMs).toISOString();
    return { status: { token: `${options.name} ${this.given}`, expirationTimestamp } } as unknown as R;
  }
}

describe("AccountToken", () => {
  const clock = new ManualClock();
  let issuer: Issuer;
  let token: AccountToken;
  beforeEach(() => {
    issuer = new Issuer({ clock });
    token = new AccountToken("job-controller", issuer, clock);
  });

  it("makes the account where it is missing, and asks once for all who wait", async () => {
    expect(await Promise.all([token.get(), token.get()])).toEqual(["job-controller 1", "job-controller 1"]);
    expect(issuer.objects(resources.serviceAccounts)).toMatchObject([{ metadata: { namespace: "kube-system", name: "job-controller" } }]);
  });

  it("is renewed after four fifths of its life, or when the server refuses it", async () => {
    await token.get();
    clock.advance(47 * minuteMs);
    expect(await token.get()).toBe("job-controller 1");
    clock.advance(minuteMs);
    expect(await token.get()).toBe("job-controller 2");
    token.refuse("job-controller 1");
    expect(await token.get()).toBe("job-controller 2");
    token.refuse("job-controller 2");
    await Promise.resolve();
    expect(await token.get()).toBe("job-controller 3");
  });

  it("is renewed before it expires on a fast clock", async () => {
    const fast = new FastClock(clock, { rate: 300, sinceMs: clock.wallMs() });
    token = new AccountToken("job-controller", new Issuer({ clock: fast }), fast);
    await token.get();
    clock.advance(9_000);
    expect(await token.get()).toBe("job-controller 1");
    clock.advance(1_000);
    expect(await token.get()).toBe("job-controller 2");
  });

  it("K1 is shown to its end while there is no new one, and then nobody takes its absence for an answer", async () => {
    await token.get();
    issuer.onCall = () => {
      throw unavailableError("connection refused");
    };
    clock.advance(50 * minuteMs);
    expect(await token.get()).toBe("job-controller 1");
    clock.advance(10 * minuteMs);
    const words = "no token for service account kube-system/job-controller: connection refused";
    await expect(token.get()).rejects.toMatchObject({ code: 0, message: words });
    issuer.onCall = undefined;
    expect(await token.get()).toBe("job-controller 2");
  });
});
