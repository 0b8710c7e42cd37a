import { abridgeStory } from "./trace.js";

it("tells a repeated write once, unless something else happens in between", () => {
  const story = (["write", "log", "write", "write", "log", "fault", "write"] as const).map((type) => ({ type, text: type }));
  expect(abridgeStory(story).map(({ text }) => text)).toEqual(["write, 3 times", "log", "fault", "write"]);
});
