/* Calls in both directions over the channel between two processes. */
import { codeOf, messageOf } from "@holdfast/environment/internal";

export type Message = { readonly id: number } & (
  | { readonly type: "call"; readonly name: string; readonly values: readonly unknown[] }
  | { readonly type: "result"; readonly value: unknown }
  | { readonly type: "error"; readonly code: string | undefined; readonly text: string }
);

/** One end of the channel. `Other` has the functions of the other end. */
export class Calls<Other extends Record<keyof Other, (...values: never[]) => Promise<unknown>>> {
  readonly #own: object;
  readonly #send: (message: Message) => void;
  readonly #waits: Map<number, PromiseWithResolvers<unknown>> = new Map();
  #lastId = 0;

  constructor(own: object, send: (message: Message) => void) {
    this.#own = own;
    this.#send = send;
  }

  call<Name extends keyof Other & string>(
    name: Name,
    ...values: Parameters<Other[Name]>
  ): ReturnType<Other[Name]> {
    const [id, wait] = [(this.#lastId += 1), Promise.withResolvers<unknown>()];
    this.#waits.set(id, wait);
    this.#send({ id, type: "call", name, values });
    // The other end answers with the result of that function.
    return wait.promise.finally(() => this.#waits.delete(id)) as ReturnType<Other[Name]>;
  }

  async hear(message: Message): Promise<void> {
    const { id } = message;
    if (message.type === "result") return this.#waits.get(id)?.resolve(message.value);
    if (message.type === "error")
      return this.#waits.get(id)?.reject(Object.assign(new Error(message.text), { code: message.code }));
    try {
      this.#send({
        id,
        type: "result",
        value: await Reflect.get(this.#own, message.name)(...message.values),
      });
    } catch (error) {
      this.#send({ id, type: "error", code: codeOf(error), text: `${message.name}: ${messageOf(error)}` });
    }
  }
}
