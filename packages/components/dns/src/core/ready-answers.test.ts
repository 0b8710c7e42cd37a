import { ReadyAnswers } from "./ready-answers.js";

const message = (number: number, question: string): Buffer => Buffer.concat([Buffer.of(0, number), Buffer.from(question)]);
const address = { name: "web", type: "A", ttl: 5, data: "10.96.0.1" };

describe("ReadyAnswers", () => {
  it("gives an answer again under the number of the new question, until the cluster changes", () => {
    const answers = new ReadyAnswers();
    answers.keep(message(1, "web?"), 7, "A", { rcode: "NOERROR", answers: [address] }, message(1, "web!"));
    expect(answers.find(message(2, "web?"), 7)).toEqual({ type: "A", rcode: "NOERROR", bytes: message(2, "web!") });
    expect(answers.find(message(1, "web?"), 7)?.bytes).toEqual(message(1, "web!"));
    expect(answers.find(message(2, "WEB?"), 7)).toBeUndefined();
    expect(answers.find(message(2, "web?"), 8)).toBeUndefined();
    answers.keep(message(1, "other?"), 8, "A", { rcode: "NXDOMAIN" }, message(1, "no"));
    expect(answers.find(message(2, "web?"), 8)).toBeUndefined();
    expect(answers.find(message(2, "other?"), 8)?.rcode).toBe("NXDOMAIN");
  });

  it("keeps nothing where addresses take turns", () => {
    const answers = new ReadyAnswers();
    answers.keep(message(1, "pods?"), 7, "A", { rcode: "NOERROR", answers: [address, { ...address, data: "10.96.0.2" }] }, message(1, "!"));
    expect(answers.find(message(1, "pods?"), 7)).toBeUndefined();
  });
});
