// What the reader can do to the cluster. Each control adds commands to the scenario.
import { actionButton, segmented } from '../lib/components.js';
import { h } from '../lib/dom.js';
import { isOffline } from './server.js';

/** @typedef {import('./lab.js').Lab} Lab */
/** @typedef {import('./server.js').LabNode} LabNode */

/**
 * @param {Lab} lab
 * @param {LabNode} node
 */
export function controls(lab, node) {
  if (isOffline) {
    return h('p', { class: 'muted' }, 'This page replays a recording. To act on the nodes yourself, run ',
      h('code', {}, 'quorate learn'), '.');
  }

  const { frame } = lab.run;
  const { name } = node;
  const [isUp, others] = [node.role !== 'down', frame.nodes.filter((other) => other !== node)];
  const isAwake = isUp && !node.isPaused;

  // A button closes the menu to show its effect. The switches leave it open, because they are often set together.
  /** @type {(label: string, isPossible: unknown, ...commands: string[]) => HTMLElement} */
  const action = (label, isPossible, ...commands) => actionButton(label, Boolean(isPossible) && (() => {
    lab.act(...commands);
    lab.select();
  }), { small: true });
  return [
    group('Process',
      isUp ? action('Crash', true, `crash ${name}`) : action('Restart', true, `start ${name}`),
      node.isPaused ? action('Resume', true, `resume ${name}`) : action('Freeze', isUp, `pause ${name}`),
      action('Time out', isAwake && node.timer !== undefined, `timeout ${name}`)),
    group('Log', action('Write', isAwake, `propose ${name}`), action('Take a snapshot', isAwake, `snapshot ${name}`)),
    group('Read', ['stale', 'default', 'consistent'].map((level) => action(level, isAwake, `read ${name} ${level}`))),
    group('Disk', segmented(`Disk of ${name}`, ['ok', 'stalled', 'lying'], node.disk,
      (mode) => lab.act(`disk ${name} ${mode}`))),
    group('Network',
      action('Isolate', others.length, `cut ${others.map((other) => `${name}-${other.name}`).join(' ')}`),
      action('Heal all', frame.cuts.length, 'heal')),
    others.map((other) => group(`Link to ${other.name}`, linkControl(lab, name, other.name))),
    group('Members', membershipChanges(lab, node).map(([label, ...commands]) =>
      action(label, commands.length, ...commands))),
  ];
}

/**
 * @param {Lab} lab
 * @param {string} name
 * @param {string} other
 */
function linkControl(lab, name, other) {
  const links = [`${name}>${other}`, `${other}>${name}`];
  const { cuts } = lab.run.frame;

  // A choice's position has one bit for each direction that is cut.
  const choices = ['up', 'no send', 'no receive', 'cut'];
  const state = Number(cuts.includes(links[0])) + 2 * Number(cuts.includes(links[1]));
  return segmented(`Link from ${name} to ${other}`, choices, choices[state], (choice) => {
    const wanted = choices.indexOf(choice);
    const commands = links.flatMap((link, bit) =>
      ((wanted ^ state) >> bit & 1 ? `${wanted >> bit & 1 ? 'cut' : 'heal'} ${link}` : []));
    if (commands.length > 0) lab.act(...commands);
  });
}

/**
 * Each change as a label followed by its commands, which go to the newest leader. An impossible one has none.
 * @param {Lab} lab
 * @param {LabNode} node
 * @returns {string[][]}
 */
function membershipChanges({ run }, { name }) {
  const { nodes } = run.frame;
  const leader = nodes.filter((one) => one.role === 'leader' && !one.isPaused).sort((a, b) => b.term - a.term)[0];
  const { voters, learners } = leader ?? { voters: [], learners: [] };
  const config = (/** @type {string[]} */ newVoters, /** @type {string[]} */ newLearners) =>
    (leader ? [`config ${leader.name} voters=${newVoters} learners=${newLearners}`] : []);
  const without = (/** @type {string[]} */ names) => names.filter((one) => one !== name);
  const spare = run.recording.nodes.find((one) => !nodes.some((shown) => shown.name === one));
  const isMember = [...voters, ...learners].includes(name);
  return [
    [isMember || !leader ? `Remove ${name}` : `Add ${name}`,
      ...config(without(voters), isMember ? without(learners) : [...learners, name])],
    ...learners.includes(name) ? [[`Promote ${name}`, ...config([...voters, name], without(learners))]] : [],
    ['Add a node', ...leader && spare ? [`start ${spare}`, ...config(voters, [...learners, spare])] : []],
  ];
}

/**
 * @param {string} title
 * @param {...import('../lib/dom.js').Child} content
 */
function group(title, ...content) {
  return h('div', { class: 'lab-control', role: 'group', 'aria-label': title },
    h('span', {}, title), h('div', {}, content));
}
