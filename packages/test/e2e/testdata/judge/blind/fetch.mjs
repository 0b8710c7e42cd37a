// Prints the JSON at a URL, or exits with an error.
import { get, log } from "./lib.mjs";

log(JSON.stringify(await get(process.argv[2], 4000)));
