import * as library from "re2js";

export const loadRE2Library = (): typeof library => library;
