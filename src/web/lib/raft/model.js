// The trace of `quorate dev` (see TraceLine.cs), and the state of the cluster that follows from it.
import { plural } from '../format.js';
import { roleTones } from '../roles.js';

/**
 * @typedef {{to: string, kind: string, term: number, granted?: boolean, dropped: boolean, count: number}} Message
 * @typedef {{role: string, term: number, leader?: string, commit: number, last: number, terms: number[],
 *   voters: string[], learners: string[]}} State
 * @typedef {{pid?: number, started: boolean, paused: boolean, isolated: boolean}} Process
 * @typedef {{kind: string, text: string, why: string}} Happening
 * @typedef {{node: string, at: number, message?: Message, state?: State, process?: Process, event?: Happening}} Line
 * @typedef {Happening & {id: number, at: number}} TimelineEntry
 * @typedef {import('../components.js').Tone} Tone
 */

/**
 * @typedef {object} RaftNode
 * @property {string} name
 * @property {Process} [process] Absent for a member that `dev` did not start.
 * @property {State} [state] The last one that it reported.
 */

const timelineMax = 200;

export class Model {
  /** @type {Map<string, RaftNode>} */
  #nodes = new Map();
  #nextId = 0;

  /** @type {TimelineEntry[]} Newest first. */
  timeline = [];

  /** @type {Map<string, number>} The number of messages of each kind since the view was opened. */
  counts = new Map();

  /** @param {Line} line */
  apply({ node: name, at, state, process, event }) {
    if (event) {
      this.#addEvent({ ...event, at, id: this.#nextId++ });
    } else {
      this.#nodes.set(name, { ...this.#nodes.get(name), name, ...(state ? { state } : { process }) });
    }
  }

  /** @param {Message} message */
  count({ kind, count }) {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + count);
  }

  /** @returns {RaftNode[]} The nodes of `dev`, followed by any other members. */
  get nodes() {
    const own = [...this.#nodes.values()].filter((node) => node.process).sort((a, b) => a.name.localeCompare(b.name));
    const { voters = [], learners = [] } = this.#newestState ?? {};
    return [...own, ...[...voters, ...learners].filter((name) => !this.#nodes.has(name)).map((name) => ({ name }))];
  }

  /** @returns {RaftNode | undefined} The leader of the newest term, unless it is cut off or not running. */
  get leader() {
    const name = this.#newestState?.leader;
    return this.nodes.find((node) =>
      node.name === name && this.#takesPart(node) && (!node.process || node.state?.role === 'leader'));
  }

  /** @returns {{tone: Tone, title: string, text: string}} */
  get verdict() {
    const state = this.#newestState;
    if (!state) return { tone: 'info', title: 'Starting', text: 'The nodes are starting.' };
    const available = this.nodes.filter((node) => state.voters.includes(node.name) && this.#takesPart(node)).length;
    const majority = Math.floor(state.voters.length / 2) + 1;
    const share = `${available} of ${plural(state.voters.length, 'voter')} ${available === 1 ? 'is' : 'are'} available`;
    if (available < majority) {
      return {
        tone: 'danger',
        title: 'No quorum',
        text: `${share}, and a majority is ${majority}. To commit again, click a node and bring it back.`,
      };
    }

    const leader = this.leader;
    if (!leader) {
      return { tone: 'warn', title: 'No leader', text: `${share}, enough to elect one. Writes wait until then.` };
    }

    const spare = available - majority;
    return {
      tone: available === state.voters.length ? 'ok' : 'warn',
      title: `${leader.name} leads term ${state.term}`,
      text: `${share}. ${spare > 0 ? `The cluster tolerates ${plural(spare, 'failure')}`
        : 'Writes succeed, but one more failure would stop them'}.`,
    };
  }

  /** The state that knows the most: working nodes first, then by term, and within a term one that knows a leader. */
  get #newestState() {
    const rank = (/** @type {RaftNode} */ node) =>
      [Number(isRunning(node) && !node.process?.isolated), node.state?.term ?? 0, Number(Boolean(node.state?.leader))];
    return [...this.#nodes.values()].filter((node) => node.state)
      .sort((a, b) => rank(b).map((value, at) => value - rank(a)[at]).find(Boolean) ?? 0)[0]?.state;
  }

  /** @param {RaftNode} node */
  #takesPart(node) {
    return !node.process || (isRunning(node) && (!node.process.isolated || node.state?.voters.length === 1));
  }

  /** @param {TimelineEntry} entry */
  #addEvent(entry) {
    const entries = [entry, ...this.timeline].sort((a, b) => b.at - a.at).slice(0, timelineMax);

    // Lease renewals are a commit every second. Only the first and the latest in a row stay, so elections stay visible.
    this.timeline = entries.filter((_, at) =>
      [at - 1, at, at + 1].some((near) => entries[near]?.kind !== 'commit'));
  }
}

/** @param {RaftNode} node */
export function isRunning({ process }) {
  return Boolean(process?.started && !process.paused);
}

/**
 * What a node is doing, in a word.
 * @param {RaftNode} node
 * @returns {{label: string, tone: Tone, icon: import('../icons.js').IconName}}
 */
export function describe({ process, state }) {
  if (!process) return { label: 'External', tone: 'neutral', icon: 'external' };
  if (!process.pid) return { label: 'Down', tone: 'danger', icon: 'power' };
  if (process.paused) return { label: 'Paused', tone: 'warn', icon: 'pause' };
  if (!process.started || !state) return { label: 'Starting', tone: 'neutral', icon: 'clock' };
  const label = state.role[0].toUpperCase() + state.role.slice(1);
  if (state.role === 'leader') return { label, tone: roleTones.leader, icon: 'crown' };
  if (state.role.endsWith('candidate')) return { label, tone: roleTones.candidate, icon: 'promote' };
  return { label, tone: state.role === 'follower' ? roleTones.follower : roleTones.learner, icon: 'server' };
}
