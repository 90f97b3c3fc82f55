import { type Child, startModule } from "@holdfast/processes";
import type { Actions } from "./actions.ts";

/** A call of an action. */
export interface Question {
  readonly id: number;
  readonly action: keyof Actions;
  readonly args: readonly unknown[];
}

/** The outcome of a call. */
export interface Answer {
  readonly id: number;
  readonly result?: unknown;
  readonly failure?: string;
}

type Result<Name extends keyof Actions> = Awaited<ReturnType<Actions[Name]>>;

/** A member in a process of its own, which does what a scene asks. */
export class Actor {
  readonly name: string;
  readonly child: Child<Question, Answer>;
  #callsCount = 0;

  constructor(name: string, env: NodeJS.ProcessEnv) {
    this.name = name;
    this.child = startModule(new URL("./actor-process.js", import.meta.url), [], {
      name,
      env,
      serialization: "advanced",
    });
  }

  /** Runs one of the {@link Actions} in the process. */
  async call<Name extends keyof Actions>(
    action: Name,
    ...args: Parameters<Actions[Name]>
  ): Promise<Result<Name>> {
    const id = (this.#callsCount += 1);
    const { result, failure } = await this.child.ask(
      { id, action, args },
      { isAnswer: (answer) => answer.id === id },
    );
    if (failure !== undefined) throw new Error(`${action} failed in ${this.name}: ${failure}`);
    // The process answers with the result of this action.
    return result as Result<Name>;
  }
}
