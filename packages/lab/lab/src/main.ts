// Deprecated location of the `lenj` command, kept for scripts that run this file. The command is in packages/apps/cli.
import { becomeProgram } from "@lenj/base/programs";

becomeProgram("cli");
