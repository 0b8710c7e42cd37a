import * as library from "yaml";

export const loadYAMLLibrary = (): typeof library => library;
