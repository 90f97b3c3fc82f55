import { inspect } from "node:util";
import { Actions } from "./actions.ts";
import type { Answer, Question } from "./actor.ts";

const actions = new Actions();

async function answer({ id, action, args }: Question): Promise<Answer> {
  try {
    return { id, result: await Reflect.apply(actions[action], actions, args) };
  } catch (error) {
    return { id, failure: inspect(error) };
  }
}

process.on("message", (question: Question) => void answer(question).then((reply) => process.send?.(reply)));
process.on("disconnect", () => process.exit());
