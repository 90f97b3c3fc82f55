/*
 * Holds a command back until its watchdog knows it. Without `/proc` the watchdog has only the process id, and Node.js tells that id when
 * the command already runs. So a shell waits for a line, and then becomes the command. If this process dies first, the command never starts.
 *
 * A shell obeys, changes and drops variables. So they pass it under numbered names, and `env -S` restores them. As arguments, they would show
 * in `ps`.
 */
import { spawnSync } from "node:child_process";
import { isRunnable } from "./runnable.ts";

/** The shell waits for a line here. Without `/proc`, no descriptor of the caller has this number. */
export const HOLD_DESCRIPTOR = 3;

const ENV = "/usr/bin/env";

const SCRIPT = `read -r _ <&${HOLD_DESCRIPTOR} && exec ${ENV} "$@" ${HOLD_DESCRIPTOR}<&-`;

/** A command with its variables. */
export interface Start {
  readonly words: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/** The same start, held back. Undefined if that would change it, or if `spawn` is to say why the command cannot run. */
export function heldStart(start: Start): Start | undefined {
  const [program = ""] = start.words;
  // `env` would take such a name for a variable.
  if (program.includes("=") || !isRunnable(program, start.env) || !restoresVariables()) return undefined;
  const { words, env } = forEnv(start);
  return { words: ["/bin/sh", "-c", SCRIPT, "holdfast", ...words], env };
}

/** The arguments and variables with which `env` makes that start. */
function forEnv({ words, env }: Start): Start {
  const entries = Object.entries(env).filter(([, value]) => value !== undefined);
  return {
    words: ["-S", `-i -- ${entries.map((_, index) => `\${V${index}}`).join(" ")}`, ...words],
    env: Object.fromEntries(entries.map(([name, value], index) => [`V${index}`, `${name}=${value}`])),
  };
}

/** POSIX does not require `-S`. */
function restoresVariables(): boolean {
  const { words, env } = forEnv({ words: [ENV], env: { "a.b": "c  'd'" } });
  return spawnSync(ENV, words, { env, encoding: "utf8" }).stdout === "a.b=c  'd'\n";
}
