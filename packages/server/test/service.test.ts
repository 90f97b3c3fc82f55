import { InvariantError } from "@holdfast/environment";
import { expect, test } from "vitest";
import { type Service, Services } from "../src/index.ts";

function serviceOf(command: number, calls: string[] = []): Service {
  return {
    commands: new Map([[command, () => Promise.resolve(Uint8Array.of(command))]]),
    opened: () => void calls.push(`${command} opened`),
    memberGone: (rid) => void calls.push(`${command} lost ${rid}`),
    close: () => void calls.push(`${command} closed`),
  };
}

test("a request goes to the service that has its command", async () => {
  const services = new Services([serviceOf(1), serviceOf(2)]);

  expect(await services.handle(7n, 2, new Uint8Array())).toEqual(Uint8Array.of(2));
});

test("hooks are optional, and are called in the order of the list", () => {
  const calls: string[] = [];
  const services = new Services([serviceOf(1, calls), { commands: new Map() }, serviceOf(2, calls)]);

  services.opened([]);
  services.memberGone(7n);
  services.close(new Error("deposed"));

  expect(calls).toEqual(["1 opened", "2 opened", "1 lost 7", "2 lost 7", "1 closed", "2 closed"]);
});

test("two services cannot have the same command", () => {
  expect(() => new Services([serviceOf(1), serviceOf(1)])).toThrow(InvariantError);
});
