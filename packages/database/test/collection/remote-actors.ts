/* Lets a test call an object of async functions in the same way, whether that lives in a process of its own or in this one. */
import { start } from "@holdfast/processes";
import { HOLDFAST } from "@holdfast/workplace";

type Calls<Actor> = Record<keyof Actor | "close", (...given: never) => Promise<unknown>>;

export interface Remote<Actor extends Calls<Actor>> {
  /** One at a time. */
  call<Name extends keyof Actor>(
    name: Name,
    ...given: Parameters<Actor[Name]>
  ): Promise<Awaited<ReturnType<Actor[Name]>>>;
  kill(): Promise<unknown>;
}

type Answer = { readonly value: never } | { readonly stack: string; readonly code: unknown };

/**
 * @param expression - The text that makes the actor. It may use `holdfast`, and `die`, which kills the process.
 * @param launcher - A command that executes the words after it, in the same process.
 */
export function actorInProcess<Actor extends Calls<Actor>>(
  expression: string,
  launcher: readonly string[] = [],
): Remote<Actor> {
  const source = `
    import * as holdfast from ${JSON.stringify(HOLDFAST)};
    const die = () => process.kill(process.pid, "SIGKILL");
    const actor = ${expression};
    process.on("disconnect", () => process.exit());
    process.on("message", ([name, ...given]) =>
      actor[name](...given).then((value) => process.send({ value }), ({ stack, code }) => process.send({ stack, code })));`;
  const child = start<unknown[], Answer>(
    [...launcher, process.execPath, "--input-type=module", "-e", source],
    {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
      serialization: "advanced",
    },
  );
  return {
    async call(name, ...given): Promise<never> {
      const answer = await child.ask([name, ...given]).catch((cause: unknown) => {
        throw Object.assign(new Error(`${String(name)} got no answer`, { cause }), {
          code: child.process.signalCode,
        });
      });
      if ("value" in answer) return answer.value;
      throw Object.assign(new Error(`${String(name)} failed: ${answer.stack}`), { code: answer.code });
    },
    kill: () => child.stop("SIGKILL"),
  };
}

export function actorHere<Actor extends Calls<Actor>>(actor: Actor): Remote<Actor> {
  return {
    call: (name, ...given) => Reflect.apply(actor[name], actor, given),
    kill: () => Reflect.apply(actor.close, actor, []),
  };
}
