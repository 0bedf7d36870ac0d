// A recording, and the position in it. To act, it cuts the commands off at that position and records them again.
import { isOffline, record } from './server.js';

/** @typedef {import('./server.js').Recording} Recording */

/**
 * @typedef {{commands?: string[], at: number, end: number, step: number, predictions: Record<number, number>,
 *   hasLeftLesson: boolean}} Progress What the reader has done. It has commands only if the run was changed.
 */

const lookaheadTicks = 50;

export class Run {
  /** The frame that is shown. */
  at = 0;

  /** The step of the lesson that is shown. */
  step = 0;

  /** @type {Record<number, number>} The reader's prediction for each step. */
  predictions = {};

  /** Whether the reader has changed the run before the end of its lesson. */
  hasLeftLesson = false;

  /** @param {Recording} recording */
  constructor(recording) {
    this.original = this.recording = recording;

    /** The last frame that belongs to the run. Those after it were only recorded ahead. */
    this.end = recording.frames.length - 1;

    const frameAfter = (/** @type {number} */ commands) =>
      Math.max(0, recording.frames.findLastIndex((frame) => frame.command < commands));

    /** The lesson's steps, with their bounds as frames. */
    this.steps = recording.lesson.steps
      .map((step) => ({ ...step, from: frameAfter(step.from), to: frameAfter(step.to) }));
    this.at = this.steps[0]?.from ?? 0;
  }

  get frame() {
    return this.recording.frames[this.at];
  }

  /** The run as a scenario file. While the run is unchanged, that includes its lesson. */
  get scenario() {
    return this.recording === this.original ? this.original.source : this.commandsUpTo(this.end).join('\n');
  }

  get isAtExplanation() {
    return !this.hasLeftLesson && this.at === this.steps[this.step]?.to;
  }

  /** How the reader's prediction turned out, once the result of the step is shown. */
  get verdict() {
    const step = this.steps[this.step];
    if (!step || this.hasLeftLesson || this.at < step.to) return undefined;
    const prediction = this.predictions[this.step];
    if (prediction === undefined) return 'What happened';
    return prediction === step.answer ? 'Right' : 'Not quite';
  }

  /** @returns {Progress} */
  get progress() {
    const { at, end, step, predictions, hasLeftLesson } = this;
    const commands = this.recording === this.original ? undefined : this.recording.commands;
    return { commands, at, end, step, predictions, hasLeftLesson };
  }

  /** @param {Progress} progress That of an earlier run of the same scenario. */
  async restore({ commands, ...position }) {
    const recording = commands ? await record(commands.join('\n')) : this.original;
    if (position.end < recording.frames.length) Object.assign(this, position, { recording });
  }

  /** @param {number} at */
  seek(at) {
    this.at = Math.max(0, Math.min(at, this.recording.frames.length - 1));
    this.end = Math.max(this.end, this.at);
    if (this.hasLeftLesson) return;
    while (this.step < this.steps.length - 1 && this.at > this.steps[this.step].to) this.step++;
    while (this.step > 0 && this.at < this.steps[this.step].from) this.step--;
  }

  /** @param {number} step Shows the question of this step, on the lesson's own recording. */
  ask(step) {
    [this.recording, this.hasLeftLesson, this.step] = [this.original, false, step];
    this.end = this.original.frames.length - 1;
    this.at = this.steps[step].from;
  }

  /** Moves one frame forward, and lets the clock run on after the last command. Returns false at the end. */
  async advance() {
    if (this.at === this.recording.frames.length - 1 && !isOffline) await this.#continueWith([`run ${lookaheadTicks}`]);
    const before = this.at;
    this.seek(before + 1);
    return this.at > before;
  }

  /** @param {string[]} commands They replace everything after the current frame. */
  async act(commands) {
    await this.#continueWith(commands);
    this.hasLeftLesson ||= this.at < (this.steps.at(-1)?.to ?? 0);
    this.at = this.end = this.recording.frames.length - 1;
  }

  /**
   * The commands that lead to a frame.
   * @param {number} at
   */
  commandsUpTo(at) {
    const { command, ticks } = this.recording.frames[at];
    const { commands } = this.recording;
    return [...commands.slice(0, command), ticks === undefined ? commands[command] : `run ${ticks}`];
  }

  /** @param {string[]} commands */
  async #continueWith(commands) {
    const known = this.recording.frames.slice(0, this.at + 1);
    const next = await record([...this.commandsUpTo(this.at), ...commands].join('\n'), known.length).catch((error) => {
      const limit = /^line \d+: (.* scenario .* (at most|more than) .*)/.exec(error.message)?.[1];
      throw limit ? new Error(`${limit}. Rewind, or press Start over.`) : error;
    });
    this.recording = { ...next, frames: [...known, ...next.frames] };
  }
}
