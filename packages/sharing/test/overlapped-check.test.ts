import { expect, test } from "vitest";
import { key, openMember, Server, text } from "./world.ts";

test.each(["durable", "ERR_HOLDFAST_JOURNAL_WRITE"])(
  "a write that is checked while it is only visible is not answered or shown before it ends as %s",
  async (outcome) => {
    const server = new Server();
    const member = openMember(server, 11n);
    const [checked, durable] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const write = server.device.write.bind(server.device);
    server.device.write = async (offsetBytes, bytes, options) => {
      await write(offsetBytes, bytes, options);
      options.visible?.();
      await durable.promise;
    };
    member.checkCommitted = async () => checked.resolve();

    const answer = member.store.transact([{ key: key("a"), value: text("1") }]).then(
      () => "durable",
      (error: { code: string }) => error.code,
    );
    await checked.promise;

    expect(await Promise.race([answer, server.clock.yield()])).toBeUndefined();
    expect(await member.store.get(key("a"))).toBeUndefined();
    if (outcome === "durable") durable.resolve();
    else durable.reject(new Error("the flush failed"));
    expect(await answer).toBe(outcome);
    expect(member.checkCount).toBe(1);
  },
);
