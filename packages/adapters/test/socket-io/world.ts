/* Runs a program, and records all that its clients and its calls get. */
import type { Namespace, Server, Socket } from "socket.io";
import type { Socket as Client } from "socket.io-client";
import type { AdapterFactory } from "../../src/socket-io.ts";
import { type Call, NAMESPACES, type Round } from "./program.ts";
import { ANSWER_MS, listen, type Listening, managerOf, nextEvent } from "./stage.ts";

/** What must be equal for all adapters. */
export interface Outcome {
  /** For each connection, its events in both namespaces. */
  readonly heard: readonly unknown[][];
  readonly results: readonly unknown[];
}

/** Without an adapter, one server with the built-in adapter has all clients, and plays the part of each server of the program. */
export async function outcomeOf(program: readonly Round[], adapter?: AdapterFactory): Promise<Outcome> {
  const world = new World(adapter);
  try {
    for (const round of program) await world.play(round);
    return await world.finish();
  } finally {
    await world.close();
  }
}

class World {
  readonly #adapter: AdapterFactory | undefined;
  readonly #servers: Map<number, Listening> = new Map();
  readonly #clients: { readonly server: number; readonly client: Client }[] = [];
  readonly #heard: unknown[][] = [];
  readonly #results: Promise<unknown>[] = [];
  #callsCount = 0;

  constructor(adapter: AdapterFactory | undefined) {
    this.#adapter = adapter;
  }

  async play({ server, newClientsCount, calls, closes }: Round): Promise<void> {
    const { io, url } = this.#servers.get(server) ?? (await this.#start(server));
    for (let count = 0; count < newClientsCount; count += 1) await this.#connect(server, url);
    if (closes) await this.#disconnect(server);
    for (const call of calls) {
      // A client that is disconnected acknowledges nothing.
      if (call.kind === "disconnect-sockets") await Promise.all(this.#results);
      const result = this.#make(io.of(call.namespace), server, call);
      if (result instanceof Promise)
        this.#results.push(result.catch(String).then((value) => [call.kind, value]));
      // Its second step would race with later calls.
      if (call.kind === "ask-fetched") await Promise.all(this.#results);
    }
    if (closes) this.#servers.delete(server);
    await Promise.all([closes && this.#adapter && io.close(), ...this.#results]);
    const looking = closes ? this.#servers.get(0)?.io : io;
    // A server has served the last calls of another when a later request of its own has been answered.
    if (closes) await looking?.timeout(ANSWER_MS).fetchSockets();
    await this.#look(looking);
  }

  async finish(): Promise<Outcome> {
    for (const server of this.#servers.keys()) await this.#disconnect(server);
    return { heard: this.#heard, results: await Promise.all(this.#results) };
  }

  async close(): Promise<void> {
    for (const { client } of this.#clients) client.close();
    await Promise.all(Array.from(new Set(this.#servers.values()), ({ io }) => io.close()));
  }

  async #start(server: number): Promise<Listening> {
    const shared = this.#adapter === undefined ? this.#servers.get(0) : undefined;
    const listening = shared ?? (await listen(this.#adapter === undefined ? {} : { adapter: this.#adapter }));
    this.#servers.set(server, listening);
    for (const name of shared === undefined ? NAMESPACES : [])
      listening.io
        .of(name)
        .on("connection", (socket) => socket.join(`server ${socket.handshake.auth["server"]}`))
        .on("who", (answer) => answer(server));
    return listening;
  }

  async #connect(server: number, url: string): Promise<void> {
    const heard: unknown[] = [];
    const [name, manager] = [this.#heard.push(heard), managerOf(url)];
    for (const namespace of NAMESPACES) {
      const client = manager.socket(namespace, { auth: { name, server } });
      this.#clients.push({ server, client });
      client
        .onAny((...words) => heard.push([namespace, ...words.filter((word) => typeof word !== "function")]))
        .on("ask", (_number, value, answer) => answer([name, value]));
      await nextEvent(client, "connect");
    }
  }

  /** Resolves when the clients have all their events. */
  async #disconnect(server: number): Promise<void> {
    const connected = this.#clients.filter((each) => each.server === server && each.client.connected);
    const ends = connected.map(({ client }) => nextEvent(client, "disconnect"));
    for (const name of NAMESPACES)
      for (const socket of socketsOf(this.#servers.get(server)?.io.of(name), server)) socket.disconnect();
    await Promise.all(ends);
  }

  /** Records the rooms of all sockets. Each server has then served the earlier calls. */
  async #look(io: Server | undefined): Promise<void> {
    for (const name of NAMESPACES) {
      const sockets = (await io?.of(name).timeout(ANSWER_MS).fetchSockets()) ?? [];
      const states = sockets.map(({ id, handshake, rooms, data }) => [
        handshake.auth["name"],
        [...rooms].filter((room) => room !== id).toSorted(),
        { ...data },
      ]);
      this.#results.push(Promise.resolve(["sockets", sorted(states)]));
    }
  }

  #make(namespace: Namespace, server: number, call: Call): unknown {
    const { room, value } = call;
    const number = (this.#callsCount += 1);
    const sockets = socketsOf(namespace, server);
    const socket = sockets[call.choice % sockets.length];
    const others = [...this.#servers.keys()].filter((other) => other !== server);
    const select = (all: ReturnType<Namespace["to"]>): typeof all => {
      const chosen = all.to([...call.rooms]).except([...call.except]);
      if (!call.isLocal) return chosen;
      return this.#adapter ? chosen.local : chosen.except(others.map((other) => `server ${other}`));
    };
    const selected = select(namespace.timeout(ANSWER_MS));
    const actions: Record<Call["kind"], () => unknown> = {
      broadcast: () => selected.emit("event", number, value),
      "broadcast-from-socket": () => socket && select(socket.broadcast).emit("event", number, value),
      emit: () => socket?.emit("event", number, value),
      ask: () => selected.emitWithAck("ask", number, value).then(sorted),
      async "ask-fetched"() {
        const found = await selected.fetchSockets();
        const last = found.toSorted((one, other) => nameOf(one) - nameOf(other)).at(-1);
        return await new Promise((resolve) => {
          if (last === undefined) return resolve("nobody");
          last.timeout(ANSWER_MS).emit("ask", number, value, (...words: unknown[]) => resolve(words));
        });
      },
      join: () => socket?.join(room),
      leave: () => socket?.leave(room),
      "sockets-join": () => selected.socketsJoin(room),
      "sockets-leave": () => selected.socketsLeave(room),
      fetch: () => selected.fetchSockets().then((found) => sorted(found.map(nameOf))),
      "set-data": () => socket && (socket.data = { number }),
      // The built-in adapter has no such call, so the program says who runs.
      "ask-servers": async () =>
        sorted(this.#adapter ? await namespace.serverSideEmitWithAck("who") : others),
      "disconnect-sockets": () => selected.disconnectSockets(call.choice % 2 === 0),
    };
    return actions[call.kind]();
  }
}

function socketsOf(namespace: Namespace | undefined, server: number): Socket[] {
  return [...(namespace?.sockets.values() ?? [])].filter(({ rooms }) => rooms.has(`server ${server}`));
}

function nameOf({ handshake }: Pick<Socket, "handshake">): number {
  return handshake.auth["name"];
}

function sorted(values: readonly unknown[]): string[] {
  return values.map((value) => JSON.stringify(value)).toSorted();
}
