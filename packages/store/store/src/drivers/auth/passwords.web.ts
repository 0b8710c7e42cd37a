// bcrypt is a native module.
import { unavailableInBrowser } from "@lenj/base";

export const hashPassword = async (): Promise<never> => unavailableInBrowser("hash a password");
export const isPassword = async (): Promise<never> => unavailableInBrowser("check a password");
