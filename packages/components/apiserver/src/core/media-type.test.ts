import { bodyEncoding, negotiate, wantsAggregated } from "./media-type.js";

const offer = { protobuf: true, transforms: true };

describe("negotiate()", () => {
  it.each([
    [undefined, "json object"],
    ["*/*", "json object"],
    ["application/json", "json object"],
    ["application/yaml", "yaml object"],
    ["application/vnd.kubernetes.protobuf", "protobuf object"],
    ["application/vnd.kubernetes.protobuf,application/json", "protobuf object"],
    ["application/vnd.kubernetes.protobuf, */*", "protobuf object"],
    ["application/json,application/vnd.kubernetes.protobuf", "json object"],
    ["application/json;as=Table;v=v1;g=meta.k8s.io,application/json;as=Table;v=v1beta1;g=meta.k8s.io,application/json", "json Table"],
    ["application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io,application/json;q=0.5", "json PartialObjectMetadataList"],
    [
      "application/vnd.kubernetes.protobuf;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json",
      "protobuf PartialObjectMetadata",
    ],
    ["application/json;as=Other;v=v1;g=meta.k8s.io,application/json", "json object"],
    ["application/json;q=0.1, application/yaml", "yaml object"],
    ["text/html", "none"],
  ])("for %s is %s", (accept, expected) => {
    const found = negotiate(accept, offer);
    expect(found === undefined ? "none" : `${found.encoding} ${found.transform.as}`).toBe(expected);
  });

  it("passes over forms that the answer does not have", () => {
    expect(negotiate("application/json;as=Table;v=v1;g=meta.k8s.io", { protobuf: false, transforms: false })).toBeUndefined();
    expect(negotiate("application/vnd.kubernetes.protobuf", { protobuf: false, transforms: true })).toBeUndefined();
  });
});

describe("wantsAggregated()", () => {
  it("knows v2 alone", () => {
    const v2 = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
    const beta = "application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList";
    expect(wantsAggregated(`${beta},${v2},application/json`)).toBe(true);
    expect(wantsAggregated(`${beta},application/json`)).toBe(false);
    expect(wantsAggregated(`application/json,${v2}`)).toBe(false);
    expect(wantsAggregated(undefined)).toBe(false);
  });
});

describe("bodyEncoding()", () => {
  it("reads an absent type as JSON and knows no CBOR", () => {
    expect(
      [undefined, "application/json; charset=utf-8", "application/yaml", "application/vnd.kubernetes.protobuf", "application/cbor"].map(
        bodyEncoding,
      ),
    ).toEqual(["json", "json", "yaml", "protobuf", undefined]);
  });
});
