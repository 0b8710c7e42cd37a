// The first script of the page. The worker loads its code while the page loads the rest.
import type { Content, PageContent } from "../session/home.js";

const textOf = (id: string): string => document.getElementById(id)?.textContent ?? "";
const { examples, files } = JSON.parse(textOf("course")) as PageContent;
const content: Content = { examples, course: Object.fromEntries(files.map(({ path, text }) => [path, text])) };
const prelude = `"use strict";const lenjContent=${JSON.stringify(content)},lenjWorker="${textOf("packed")}";`;
const url = URL.createObjectURL(new Blob([prelude, textOf("worker")], { type: "text/javascript" }));
const started = [new Worker(url)];

Object.assign(globalThis, { takeWorker: (): Worker => started.pop() ?? new Worker(url) });
