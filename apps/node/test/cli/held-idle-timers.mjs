// Loaded before a server. It holds the idle timers of 65 s, and SIGUSR2 lets them run out. Other times are left alone.
import { Socket } from "node:net";

// Node.js adds a second to the time that it announces for a kept connection.
const IDLE_TIMES_MS = new Set([65_000, 66_000]);
const held = new Set();

const setTimeout = Reflect.get(Socket.prototype, "setTimeout");
Socket.prototype.setTimeout = function (ms, ...others) {
  held.delete(this);
  if (!IDLE_TIMES_MS.has(ms)) return setTimeout.call(this, ms, ...others);
  held.add(this);
  return this;
};

process.on("SIGUSR2", () => {
  for (const socket of held) setTimeout.call(socket, 1);
});
