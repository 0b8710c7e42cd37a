import { Container, createListDecoder, createListEncoder, ListContainersResponse } from "./cri.js";

const containers = ["a", "ü", ""].map((id) => Container.fromPartial({ id, labels: { name: id.repeat(200) } }));
const generated = (some: Container[]) => Buffer.from(ListContainersResponse.encode({ containers: some }).finish());

it("writes what the generated code does, each item once", () => {
  let count = 0;
  const encode = createListEncoder((item: Container) => {
    count += 1;
    return Container.encode(item).finish();
  });
  for (const some of [containers, containers.slice(1), []]) expect(encode(some)).toEqual(generated(some));
  expect(count).toBe(3);
});

it("reads an item again only when it has changed, and passes over fields that it does not know", () => {
  const decode = createListDecoder((bytes) => Container.decode(bytes));
  const first = decode(generated(containers));
  const changed = containers.map((item, position) => (position === 0 ? { ...item, state: 2 } : item));
  const second = decode(Buffer.concat([Buffer.of(0x10, 1), generated(changed)]));
  expect([first, second]).toEqual([containers, changed]);
  expect(second[1]).toBe(first[1]);
});
