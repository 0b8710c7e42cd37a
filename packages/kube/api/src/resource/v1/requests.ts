// The device requests of a claim in the form of v1, whichever version the claim has.
import type { resourcev1, resourcev1beta1 } from "@lenj/proto/k8s";

type Request = resourcev1.DeviceRequest & Partial<resourcev1beta1.DeviceRequest>;

const isSet = (value: unknown): boolean => value !== undefined && value !== "" && value !== 0;

/** In v1beta1, the fields of `exactly` are the request's own. Source: pkg/apis/resource/v1beta1/conversion.go. */
export function deviceRequestsOf(
  spec: { readonly devices?: { readonly requests?: readonly Request[] | undefined } | undefined } | undefined,
): resourcev1.DeviceRequest[] {
  return (spec?.devices?.requests ?? []).map(({ name, firstAvailable, exactly, ...own }) => {
    const exact = exactly ?? (Object.values(own).some(isSet) ? { ...own, deviceClassName: own.deviceClassName ?? "" } : undefined);
    return { name, ...(exact && { exactly: exact }), ...(firstAvailable && { firstAvailable }) };
  });
}
