// Plays a run. All changes go through one queue, so that none overtakes a request to the server.
import { messageOf } from '../lib/format.js';
import { toast } from '../lib/toast.js';

/** @typedef {import('./run.js').Run} Run */

export class Lab {
  isPlaying = false;
  speed = 1;

  /** @type {string | undefined} The node whose menu is open. Playback waits for the menu to close. */
  selected;

  #queue = Promise.resolve();
  #timer = 0;
  #render;

  /**
   * @param {Run} run
   * @param {() => void} render
   */
  constructor(run, render) {
    this.run = run;
    this.#render = render;
  }

  /** How long the current frame stays. Playback slows down for events, and hurries while only heartbeats travel. */
  get frameMs() {
    const { events, messages } = this.run.frame;
    const isBusy = messages.some(({ kind }) => kind !== 'heartbeat');
    return (events.length > 0 ? Math.min(1800, 700 + 250 * events.length) : isBusy ? 450 : 170) / this.speed;
  }

  /** @param {() => unknown} change */
  update(change) {
    this.#queue = this.#queue.then(async () => {
      try {
        await change();
      } catch (error) {
        this.isPlaying = false;
        toast(messageOf(error), 'danger');
      }

      this.#render();
      clearTimeout(this.#timer);
      if (this.isPlaying && !this.selected) {
        this.#timer = setTimeout(() => this.update(() => this.#playFrame()), this.frameMs);
      }
    });
    return this.#queue;
  }

  /** @param {() => unknown} [change] */
  pause(change) {
    this.isPlaying = false;
    return this.update(() => {
      this.isPlaying = false;
      return change?.();
    });
  }

  play() {
    return this.update(() => {
      this.isPlaying = true;
      return this.#playFrame();
    });
  }

  toggle() {
    return this.isPlaying ? this.pause() : this.play();
  }

  /** @param {string} [name] Opens the menu of this node, or closes the menu. */
  select(name) {
    return this.update(() => (this.selected = name));
  }

  /** @param {Run} run Replaces the current one. */
  show(run) {
    this.run = run;
    this.selected = undefined;
  }

  /** @param {...string} commands */
  act(...commands) {
    return this.update(() => this.run.act(commands));
  }

  nextEvent() {
    const quietFramesMax = 60;
    return this.pause(async () => {
      for (let left = quietFramesMax; left > 0 && await this.run.advance(); left--) {
        if (this.run.frame.events.length > 0 || this.run.isAtExplanation) return;
      }
    });
  }

  async #playFrame() {
    if (this.isPlaying && (!await this.run.advance() || this.run.isAtExplanation)) this.isPlaying = false;
  }
}
