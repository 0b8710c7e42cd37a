import { unavailableInBrowser } from "@lenj/base";

export const openLevelEngine = (location: string): never => unavailableInBrowser(`open the LevelDB database ${location}`);
