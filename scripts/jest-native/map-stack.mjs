// Points a failure's stack at the TypeScript sources. With --enable-source-maps, Node.js would read the map of every module that it loads.
import { existsSync, readFileSync } from "node:fs";
import { SourceMap } from "node:module";
import { dirname, resolve } from "node:path";
import { fileURLToPath } from "node:url";

export const mapStack = (text) =>
  text.replace(/(file:\/\/\S+?\.js)(?:\?run=\d+)?:(\d+):(\d+)/g, (place, url, line, column) => {
    const file = `${fileURLToPath(url)}.map`;
    if (!existsSync(file)) return place;
    const entry = new SourceMap(JSON.parse(readFileSync(file, "utf8"))).findEntry(line - 1, column - 1);
    const { originalSource, originalLine, originalColumn } = entry;
    return originalSource === undefined ? place : `${resolve(dirname(file), originalSource)}:${originalLine + 1}:${originalColumn + 1}`;
  });
