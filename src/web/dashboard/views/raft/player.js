// Plays the trace in slow motion. A message takes a visible time to travel, and whatever its receiver does next waits
// for it, so that effects never appear before their causes.

/** @typedef {import('../../../lib/raft/model.js').Line} Line */

export const flightMs = 480;
const lagMsMax = 4000;

/** The least time between two messages on one link, so that they do not cover each other. */
const spacingMs = 140;

/** How many messages may wait before further appends are skipped. Votes are never skipped. */
const waitingPerNodeMax = 3;

export class Player {
  /** @type {{line: Line, due: number}[]} */
  #waiting = [];

  /** @type {Map<string, number>} When each node's next line may be shown. */
  #clocks = new Map();

  /** @type {Map<string, number>} When the next message may leave on each link. */
  #links = new Map();

  /** @type {Map<string, number>} When the last heartbeat reaches each node. Only its response waits for it. */
  #heartbeats = new Map();

  /**
   * @param {Line} line
   * @param {number} now
   */
  add(line, now) {
    const { node, message } = line;

    // What the user does to a node is shown at once.
    if (line.process || line.event?.kind === 'fault' || line.event?.kind === 'recovery') {
      this.#waiting.push({ line, due: now });
      return;
    }

    const link = `${node}>${message?.to}`;
    const due = Math.min(Math.max(now, this.#clocks.get(node) ?? 0, this.#links.get(link) ?? 0), now + lagMsMax);
    if (message?.kind === 'heartbeat') {
      this.#addHeartbeat(line, message, due - now < flightMs ? due : null);
    } else if (!message || message.kind.endsWith('vote') || !this.#isCrowded) {
      this.#waiting.push({ line, due });
      this.#clocks.set(node, due);
      if (message) this.#links.set(link, due + spacingMs);
      if (message && !message.dropped) {
        this.#clocks.set(message.to, Math.max(this.#clocks.get(message.to) ?? 0, due + flightMs));
      }
    }
  }

  /**
   * Removes and returns the lines whose time has come.
   * @param {number} now
   */
  take(now) {
    const due = this.#waiting.filter((one) => one.due <= now);
    this.#waiting = this.#waiting.filter((one) => one.due > now);
    return due.map((one) => one.line);
  }

  get #isCrowded() {
    const routine = this.#waiting.filter(({ line }) => /^(append|commit|forward)$/.test(line.message?.kind ?? ''));
    return routine.length >= waitingPerNodeMax * this.#clocks.size;
  }

  /**
   * @param {Line} line
   * @param {import('../../../lib/raft/model.js').Message} message
   * @param {number | null} due Null if the sender is too far behind for a heartbeat to be worth showing.
   */
  #addHeartbeat(line, message, due) {
    const arrival = this.#heartbeats.get(line.node);
    if (message.granted && arrival !== undefined) {
      this.#heartbeats.delete(line.node);
      this.#waiting.push({ line, due: arrival });
    } else if (!message.granted && due !== null) {
      this.#heartbeats.set(message.to, due + flightMs);
      this.#waiting.push({ line, due });
    }
  }
}
