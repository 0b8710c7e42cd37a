import { Statuses } from "./statuses.js";

it.each([
  [[200, 302, 302, 302], undefined, [expect.stringContaining("http://web/ responded with 200 at first, and with 302")]],
  [[200, 302, 302, 302], [200, 302], []],
  [[200, 302, 302, 302, 200], undefined, []],
  [[...Array(10).fill(200), 302, 200, 200, 302, 200], undefined, [expect.stringContaining("partly with 302")]],
  [[200, 302, 200, 200, 302, 200], undefined, []],
  [[302, 302, 302], undefined, []],
])("doubts the responses %j, if %j are expected", (seen, expected, doubts) => {
  const statuses = new Statuses();
  for (const status of seen) statuses.check("http://user:secret@web/", status, expected);
  expect(statuses.describeNewRedirects()).toEqual(doubts);
});
