// The page of `quorate learn`: it lays out the parts, and opens the scenario that the URL's fragment names.
import { button, card, errorNotice } from '../lib/components.js';
import { h, patch } from '../lib/dom.js';
import { themeButton } from '../lib/theme.js';
import { controls } from './controls.js';
import { Lab } from './lab.js';
import { createLessonCard } from './lesson.js';
import { logLegend, logRows } from './logs.js';
import { eventRows, requestRows, safetyRows } from './panels.js';
import { createPlayback } from './playback.js';
import { Run } from './run.js';
import { download, isOffline, readCatalog, record } from './server.js';
import { createStage } from './stage.js';

/** @typedef {import('./server.js').CatalogEntry} CatalogEntry */

await start().catch((error) => document.body.append(h('main', { class: 'lab-failure' }, errorNotice(error))));

async function start() {
  let catalog = await readCatalog();
  const wanted = () => catalog.find(({ id }) => `#${id}` === location.hash) ?? catalog[0];
  const runOf = async (/** @type {CatalogEntry} */ { recording, text = '' }) =>
    new Run(recording ?? await record(text), text);
  let entry = wanted();
  const lab = new Lab(await runOf(entry), render);
  const page = createPage(lab);
  const picker = h('select', { 'aria-label': 'Lesson' });

  function render() {
    const lessons = catalog.filter(({ id, isLesson }) => isLesson && id !== 'file');
    const at = lessons.indexOf(entry);
    patch(picker, catalog.map((one) =>
      h('option', { value: one.id }, lessons.includes(one) && `${lessons.indexOf(one) + 1}. `, one.title)));
    if (document.activeElement !== picker) picker.value = entry.id;
    document.title = `${entry.title} · Learn Raft`;
    page.render(at < 0 ? { title: entry.title } : {
      title: entry.title, number: `Lesson ${at + 1} of ${lessons.length}`, next: catalog[catalog.indexOf(entry) + 1],
    });
  }

  async function open() {
    await lab.pause(async () => {
      const next = wanted();
      [lab.run, entry] = [await runOf(next), next];
    });
    if (document.activeElement !== picker) page.focus();
  }

  /** @param {File} file */
  async function load(file) {
    const [recording, text] = [await record(file), new Blob([await file.arrayBuffer()])];
    entry = { id: 'file', title: recording.lesson.title || file.name, isLesson: false, recording, text };
    catalog = [...catalog.filter(({ id }) => id !== 'file'), entry];
    lab.run = new Run(recording, text);
    history.pushState(null, '', '#file');
  }

  picker.addEventListener('change', () => (location.hash = picker.value));
  addEventListener('hashchange', open);
  document.querySelector('header')?.append(
    picker, h('div', { class: 'row' }, !isOffline && fileButtons(lab, load), themeButton()));
  document.body.append(page.element);
  render();
}

/**
 * @param {Lab} lab
 * @param {(file: File) => Promise<void>} load
 */
function fileButtons(lab, load) {
  const input = h('input', {
    type: 'file',
    hidden: true,
    onchange() {
      const file = input.files?.[0];
      if (file) lab.pause(() => load(file).finally(() => (input.value = '')));
    },
  });
  const save = (/** @type {'save' | 'export'} */ verb, /** @type {string} */ name) =>
    () => lab.pause(() => download(verb, lab.run.scenario, name));
  const small = true;
  return [
    input,
    button('Open', { small, icon: 'upload', title: 'Open a scenario file', onclick: () => input.click() }),
    button('Save', {
      small, icon: 'download', title: 'Save the run as a scenario file', onclick: save('save', 'run.golden'),
    }),
    button('Export HTML', {
      small, icon: 'file', title: 'Save the run as a page that replays offline', onclick: save('export', 'run.html'),
    }),
  ];
}

/** @param {Lab} lab */
function createPage(lab) {
  const [stage, playback] = [createStage(lab), createPlayback(lab)];
  const [actions, logs] = [h('div', { class: 'lab-controls' }), h('div', { class: 'lab-logs' })];
  const stopped = h('div', { role: 'alert' });
  const caption = h('p', { class: 'lab-caption' });
  const requests = h('ul', { class: 'lab-requests', 'aria-label': 'Client requests' });
  const safety = h('ul', { class: 'lab-safety', 'aria-label': 'Safety properties' });
  const events = h('ol', { class: 'raft-timeline', 'aria-label': 'Events', tabindex: 0 });
  const cluster = card({ flush: true, class: 'lab-cluster' }, stage.element, caption, playback.element, requests);
  const lesson = createLessonCard(lab, [logs, cluster]);
  const hint = (/** @type {string} */ text) => h('span', { class: 'hint' }, text);
  return {
    focus: lesson.focus,
    element: h('main', { class: 'lab' },
      h('div', { class: 'lab-column' },
        lesson.element, card({ title: 'Try it yourself', class: 'lab-actions' }, actions)),
      h('div', { class: 'lab-column' },
        stopped, cluster, card({ title: 'Logs', actions: logLegend(), flush: true }, logs)),
      h('div', { class: 'lab-column lab-reports' },
        card({ title: 'Safety', actions: hint('Checked at every step'), flush: true }, safety),
        card({ title: 'Events', actions: hint('Newest first'), flush: true, class: 'raft-events' }, events))),

    /** @param {import('./lesson.js').Place} place */
    render(place) {
      const { frame, at, recording } = lab.run;
      const past = recording.frames.slice(0, at + 1);
      [stage, playback].forEach((part) => part.render());
      patch(actions, controls(lab));
      patch(logs, logRows(frame));
      patch(requests, requestRows(frame));
      patch(safety, safetyRows(frame));
      patch(events, eventRows(past));
      patch(caption, past.findLast((one) => one.events.length > 0)?.events.map(({ text }) => text).join(' '));
      patch(stopped, recording.stopped && at === recording.frames.length - 1
        && errorNotice(recording.stopped, 'A real node would stop here. Rewind to try something else.'));
      lesson.render(place);
    },
  };
}
