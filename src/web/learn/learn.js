// The page of `quorate learn`: it lays out the parts, and opens the scenario that the URL's fragment names.
import { button, card, errorNotice } from '../lib/components.js';
import { h, patch } from '../lib/dom.js';
import { themeButton } from '../lib/theme.js';
import { Lab } from './lab.js';
import { createLessonCard } from './lesson.js';
import { logLegend, logRows } from './logs.js';
import { eventRows, requestRows, safetyRows, verdicts } from './panels.js';
import { createPlayback } from './playback.js';
import { Run } from './run.js';
import { download, isOffline, readCatalog, record } from './server.js';
import { readSession, writeSession } from './session.js';
import { bindSpaceKey } from './space-key.js';
import { createStage } from './stage.js';

/** @typedef {import('./server.js').CatalogEntry} CatalogEntry */

await start().catch((error) => document.body.append(h('main', { class: 'lab-failure' }, errorNotice(error))));

async function start() {
  const session = readSession();
  const served = await readCatalog();
  let opened = location.hash === '#file' ? session?.file : undefined;
  const withOpened = () => (opened ? [...served.filter(({ id }) => id !== 'file'), opened] : served);
  let catalog = withOpened();
  const wanted = () => catalog.find(({ id }) => `#${id}` === location.hash) ?? catalog[0];
  const runOf = async (/** @type {CatalogEntry} */ { recording, text = '' }) =>
    new Run(recording ?? await record(text));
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
    writeSession({ id: entry.id, source: lab.run.original.source, file: opened, progress: lab.run.progress });
  }

  async function open() {
    await lab.pause(async () => {
      const next = wanted();
      lab.show(await runOf(next));
      entry = next;
    });
    if (document.activeElement !== picker) page.focus();
  }

  /** @param {File} file */
  async function load(file) {
    const recording = await record(file);
    opened = { id: 'file', title: recording.lesson.title || file.name, isLesson: false, text: recording.source };
    entry = opened;
    catalog = withOpened();
    lab.show(new Run(recording));
    history.pushState(null, '', '#file');
  }

  if (session?.id === entry.id && session.source === lab.run.original.source) {
    await lab.update(() => lab.run.restore(session.progress));
  }

  bindSpaceKey(lab);
  picker.addEventListener('change', () => (location.hash = picker.value));
  addEventListener('hashchange', open);
  document.querySelector('header')?.append(picker, h('div', { class: 'row' },
    button('Start over', { small: true, icon: 'refresh', title: 'Discard this run', onclick: open }),
    !isOffline && fileButtons(lab, load), themeButton()));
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
  const logs = h('div', { class: 'lab-logs' });
  const summary = h('div', { class: 'lab-verdicts', role: 'group', 'aria-label': 'Verdicts' });
  const stopped = h('div', { role: 'alert' });
  const caption = h('p', { class: 'lab-caption' });
  const requests = h('ul', { class: 'lab-requests', 'aria-label': 'Client requests' });
  const safety = h('ul', { class: 'lab-safety', 'aria-label': 'Safety properties' });
  const events = h('ol', { class: 'raft-timeline', 'aria-label': 'Events', tabindex: 0 });
  const cluster = card({ flush: true, class: 'lab-cluster' },
    stage.element, caption, h('div', { class: 'lab-dock' }, summary, playback.element));
  const lesson = createLessonCard(lab, [logs, cluster]);
  const hint = (/** @type {string} */ text) => h('span', { class: 'hint' }, text);
  return {
    focus: lesson.focus,
    element: h('main', { class: 'lab' },
      h('div', { class: 'lab-column' }, lesson.element),
      h('div', { class: 'lab-column' },
        stopped, cluster, card({ title: 'Logs', actions: logLegend(), flush: true }, logs)),
      h('div', { class: 'lab-column lab-reports' },
        card({ title: 'Safety', actions: hint('Checked at every step'), flush: true }, safety),
        card({ flush: true, class: 'lab-clients' }, requests),
        card({ title: 'Events', actions: hint('Newest first'), flush: true, class: 'raft-events' }, events))),

    /** @param {import('./lesson.js').Place} place */
    render(place) {
      const { frame, at, recording } = lab.run;
      const past = recording.frames.slice(0, at + 1);
      patch(summary, verdicts(lab.run, lesson.showResult));
      patch(logs, logRows(frame));
      patch(requests, requestRows(frame));
      patch(safety, safetyRows(frame));
      patch(events, eventRows(past));
      patch(caption, past.findLast((one) => one.events.length > 0)?.events.map(({ text }) => text).join(' '));
      patch(stopped, recording.stopped && at === recording.frames.length - 1
        && errorNotice(recording.stopped, 'A real node would stop here. Rewind to try something else.'));
      [stage, playback].forEach((part) => part.render());
      lesson.render(place);
    },
  };
}
