import { execFile } from 'node:child_process';
import { readFile, readdir } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { environment, executable } from '../support/cluster.js';
import { test as base, expect, expectAccessible, expectFitsPhone, expectNoDialog } from '../support/fixtures.js';
import { startLearn } from '../support/learn.js';

const test = base.extend({
  learn: [async ({}, use) => {
    const learn = await startLearn();
    await use(learn);
    await learn.stop();
  }, { scope: 'worker' }],
});

test.use({ contextOptions: { reducedMotion: 'reduce' } });

const lessonFolder = new URL('../../../src/Quorate.Cli/Learn/Lessons/', import.meta.url);
const button = (page, name) => page.getByRole('button', { name, exact: true });
const row = (page, name) => page.getByRole('group', { name, exact: true });
const list = (page, name) => page.getByRole('list', { name });
const clock = (page) => page.locator('.lab-clock');

/** The title of each lesson, and the position of the right answer to each of its questions. */
async function readLessons() {
  const files = (await readdir(lessonFolder)).sort();
  const texts = await Promise.all(files.map((file) => readFile(new URL(file, lessonFolder), 'utf8')));
  return texts.map((text) => ({
    title: /^# title: (.*)/.exec(text)[1],
    answers: text.split('# question:').slice(1).map((step) => step.split('# right:')[0].split('# wrong:').length - 1),
  })).filter(({ answers }) => answers.length > 0);
}

/** Clicks a node in the diagram, and then a button of its menu. */
async function act(page, node, name) {
  await button(page, `Act on ${node}`).click();
  await button(page, name).click();
  await expect(page.getByRole('dialog')).toBeHidden();
}

/** Drops the messages whose names match, of which there must be some. */
async function drop(page, name) {
  const messages = page.getByRole('button', { name });
  await messages.first().waitFor();
  for (let left = await messages.count(); left > 0; left--) {
    await messages.last().click();
    await button(page, 'Drop').click();
    await expect(messages).toHaveCount(left - 1);
  }
}

async function stepTicks(page, count) {
  const now = Number((await clock(page).innerText()).split(' ')[1]);
  for (let left = count; left > 0; left--) await button(page, 'Step forward').click();
  await expect(clock(page)).toHaveText(`tick ${now + count}`);
}

/** Checks the terms of the entries in each log, and that all logs are in view. */
async function expectLogs(page, ...expected) {
  await expect.poll(() => page.getByRole('img', { name: /^Log/ }).evaluateAll((logs) =>
    logs.map((log) => log.ariaLabel.match(/(?<=term )\d+/g).join(' ')))).toEqual(expected);
  await expect(row(page, `n${expected.length}`)).toBeInViewport({ ratio: 1 });
  await expect(page.locator('.raft-stage')).toBeInViewport({ ratio: 1 });
}

/** Presses "Next event" until an event appears. */
async function stepTo(page, text) {
  const event = list(page, 'Events').getByText(text).first();
  for (let left = 40; left > 0 && !await event.isVisible(); left--) {
    const before = await clock(page).innerText();
    await button(page, 'Next event').click();
    await expect(clock(page)).not.toHaveText(before);
  }

  await expect(event).toBeVisible();
}

async function download(page, name, path) {
  const [file] = await Promise.all([page.waitForEvent('download'), button(page, name).click()]);
  await file.saveAs(path);
  return path;
}

test('every lesson can be completed by keyboard', async ({ page, learn }) => {
  const lessons = await readLessons();
  const focused = page.locator(':focus');

  // With the page's timers stopped, playback cannot reach the result before the test skips to it.
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(3_600_000);
  await page.goto(learn.url);
  await page.locator('.lab-choices').waitFor();
  while (!await focused.and(button(page, 'Switch theme')).count()) await page.keyboard.press('Tab');

  for (const { title, answers } of lessons) {
    await expect(page.locator('.lab-lesson h2')).toHaveText(title);
    for (const [step, answer] of answers.entries()) {
      await expect(page.locator('.lab-progress')).toContainText(`Question ${step + 1} of ${answers.length}`);
      await expect(page.locator('.lab-result')).toBeEmpty();
      for (let at = 0; at <= answer; at++) await page.keyboard.press('Tab');
      await page.keyboard.press('Enter');
      await expect(focused).toHaveText(/^(Skip|Next)/);
      if (await focused.innerText() === 'Skip to the result') await page.keyboard.press('Enter');
      await expect(page.locator('.lab-result')).toContainText(/^Right\./);
      if (step === answers.length - 1) {
        await expect(page.getByText('What to remember')).toBeVisible();
        await expect(list(page, 'Safety').getByText('broken')).toHaveCount(title.includes('lies') ? 3 : 0);
      }

      await page.keyboard.press('Enter');
      await expect(page.locator('.lab-lesson h2')).toBeFocused();
    }
  }

  expect(lessons.length).toBeGreaterThanOrEqual(10);
});

test('a wrong prediction is corrected, and the reader can leave the lesson and return @slow', async ({
  page, learn,
}) => {
  await page.goto(`${learn.url}#commit`);
  await button(page, '4×').click();
  await button(page, 'Yes, as soon as a majority has received it').click();
  await expect(page.locator('.lab-result')).toContainText('Not quite.');
  await expect(row(page, 'n2').getByRole('img')).toHaveAccessibleName(/3: term 2 A, not on disk/);
  await expect(row(page, 'n2')).toContainText('match 2 next 4');
  await expect(list(page, 'Events')).toContainText('RaftCore.AppendToLog · docs/raft/durability.md');
  await expectAccessible(page);
  await expectFitsPhone(page);

  await act(page, 'n1', 'Crash');
  await expect(row(page, 'n1')).toContainText('Down');
  await button(page, 'Back to the lesson').click();
  await expect(row(page, 'n1')).toContainText('Leader');
});

test('acting after a rewind continues from there, and the run can be shared @slow', async ({ page, learn }, info) => {
  await page.goto(`${learn.url}#three-nodes`);
  await act(page, 'n1', 'Time out');
  await button(page, 'PreVote n1→n2').waitFor();
  await stepTo(page, 'n1 commits entries 1 to 2');
  await act(page, 'n1', 'Write');
  await stepTo(page, 'x=A succeeded');

  await page.getByRole('slider').press('Home');
  await expect(clock(page)).toHaveText('tick 0');
  await button(page, 'Step forward').click();
  await button(page, 'PreVote n1→n2').click();
  await expect(page.getByRole('dialog')).toContainText('Would you vote for me in term 2?');
  await button(page, 'Drop').click();
  await expectNoDialog(page);
  await button(page, 'Act on n1').click();
  await row(page, 'Link to n3').getByRole('button', { name: 'no receive' }).click();
  await expect(list(page, 'Events')).toContainText('n3 → n1');
  await button(page, 'Close').click();
  await stepTo(page, 'wins the election');
  await expect(list(page, 'Events')).toContainText('n1 starts another pre-vote');
  await expect(list(page, 'Events')).not.toContainText('x=A');

  await act(page, 'n1', 'Add a node');
  await expect(list(page, 'Events')).toContainText('A new leader must first commit an entry of its own term');
  await stepTo(page, 'commits entries 1 to 2');
  await act(page, 'n4', 'Add n4');
  await stepTo(page, 'n4 appends entries');
  const events = await list(page, 'Events').innerText();
  const scenario = await download(page, 'Save', info.outputPath('run.golden'));
  const html = await download(page, 'Export HTML', info.outputPath('run.html'));

  await page.goto(learn.url);
  await page.locator('input[type=file]').setInputFiles(scenario);
  await expect(page.locator('.lab-lesson h2')).toHaveText('run.golden');
  await page.getByRole('slider').press('End');
  await expect.poll(() => list(page, 'Events').innerText()).toBe(events);

  await page.context().setOffline(true);
  await page.goto(pathToFileURL(html).href);
  await button(page, '4×').click();
  await button(page, 'Play').click();
  await expect(list(page, 'Events')).toContainText('is dropped');
  await page.getByRole('slider').press('End');
  await expect.poll(() => list(page, 'Events').innerText()).toBe(events);
  await button(page, 'Act on n1').click();
  await expect(page.getByRole('dialog')).toContainText('This page replays a recording.');
  await expect(button(page, 'Crash')).toHaveCount(0);
});

test('figure 8 of the Raft paper can be played in the sandbox on a small laptop @slow', async ({ page, learn }) => {
  test.slow();
  await page.setViewportSize({ width: 1366, height: 660 });
  await page.goto(`${learn.url}#five-nodes`);

  // A restarted node learns the current term from its first attempt.
  async function restartAndElect(node, term) {
    await act(page, node, 'Restart');
    await act(page, node, 'Time out');
    await stepTicks(page, 5);
    await act(page, node, 'Time out');
    await stepTo(page, `${node} wins the election and leads term ${term}`);
  }

  await test.step('(a) n1 copies entry 2 only to n2', async () => {
    await act(page, 'n1', 'Time out');
    await stepTo(page, 'n2 votes for n1');
    await expect(page.getByText('1/5 votes')).toBeVisible();
    await stepTo(page, 'n1 wins');
    await drop(page, /n1→n[345]/);
    await stepTicks(page, 3);
    await expectLogs(page, '1 2', '1 2', '1', '1', '1');
  });

  await test.step('(b) n5 creates a different entry 2', async () => {
    await act(page, 'n1', 'Crash');
    await act(page, 'n5', 'Time out');
    await stepTo(page, 'n5 wins the election and leads term 3');
    await drop(page, /n5→/);
    await stepTicks(page, 1);
    await expectLogs(page, '1 2', '1 2', '1', '1', '1 3');
  });

  await test.step('(c) n1 copies its entry 2 to a majority, but does not commit it', async () => {
    await act(page, 'n5', 'Crash');
    await restartAndElect('n1', 4);
    await drop(page, /n1→n[24]/);
    await stepTicks(page, 9);
    await expectLogs(page, '1 2 4', '1 2', '1 2', '1', '1 3');
    await expect(row(page, 'n3')).toContainText('match 2');
    await expect(list(page, 'Events')).not.toContainText('n1 commits');
  });

  const fork = await page.getByRole('slider').inputValue();
  await test.step('(d) n5 overwrites it', async () => {
    await drop(page, /n1→/);
    await act(page, 'n1', 'Crash');
    await restartAndElect('n5', 5);
    await stepTo(page, 'n5 commits');
    await expectLogs(page, '1 2 4', '1 3 5', '1 3 5', '1 3 5', '1 3 5');
    await expect(list(page, 'Safety').getByText('holds')).toHaveCount(6);
  });

  await test.step('(e) if n1 first commits an entry of its own term, n5 cannot win', async () => {
    await page.getByRole('slider').fill(fork);
    await expect(row(page, 'n5')).toContainText('Down');
    await act(page, 'n4', 'Isolate');
    await stepTo(page, 'n1 commits');
    await expectLogs(page, '1 2 4', '1 2 4', '1 2 4', '1', '1 3');
    await act(page, 'n1', 'Crash');
    await act(page, 'n5', 'Restart');
    await act(page, 'n5', 'Time out');
    await stepTo(page, /n[23] wins the election/);
  });
});

test('nodes and messages work by keyboard, and Space pauses', async ({ page, learn }) => {
  await page.goto(`${learn.url}#three-nodes`);
  await button(page, 'Play').waitFor();

  async function tabAndPress(name, key) {
    while (!await page.locator(':focus').and(button(page, name)).count()) await page.keyboard.press('Tab');
    await page.keyboard.press(key);
  }

  await tabAndPress('Act on n2', 'Space');
  await expect(page.getByRole('dialog')).toBeFocused();
  await page.keyboard.press('Escape');
  await expect(button(page, 'Act on n2')).toBeFocused();
  await page.keyboard.press('Enter');
  await expectAccessible(page);
  await tabAndPress('Time out', 'Space');
  await expect(button(page, 'Act on n2')).toBeFocused();
  await expect(page.getByText('1/3 pre-votes')).toBeVisible();
  await tabAndPress('PreVote n2→n3', 'Enter');
  await tabAndPress('Drop', 'Enter');
  await expect(button(page, 'PreVote n2→n3')).toHaveCount(0);

  // The clicked button keeps the focus, but does not get the key.
  await button(page, 'Step forward').click();
  await page.keyboard.press('Space');
  await expect(button(page, 'Pause')).toBeVisible();
  await page.keyboard.press('Space');
  await expect(button(page, 'Play')).toBeVisible();
});

test('a reload keeps a prediction, a changed run and an opened file', async ({ page, learn }) => {
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(3_600_000);
  await page.goto(learn.url);
  await button(page, 'Only when all three have stored it').click();
  await expect(row(page, 'Client')).toContainText(/Write x=A at n1.*waiting/);
  await button(page, 'Skip to the result').click();
  await expect(row(page, 'Client')).toContainText('succeeded');
  await page.reload();
  await expect(page.locator('.lab-result')).toContainText('Not quite.');

  await page.locator('input[type=file]')
    .setInputFiles({ name: 'a.golden', mimeType: 'text/plain', buffer: Buffer.from('-cluster\n-start *') });
  await expect(page).toHaveURL(/#file$/);
  await act(page, 'n2', 'Crash');
  await stepTicks(page, 2);
  await page.reload();
  await expect(page.locator('.lab-lesson h2')).toHaveText('a.golden');
  await expect(row(page, 'n2')).toContainText('Down');
  await expect(clock(page)).toHaveText('tick 2');

  await button(page, 'Start over').click();
  await expect(row(page, 'n2')).toContainText('Follower');
});

test('an unchanged lesson is saved and exported with its questions', async ({ page, learn }, info) => {
  await page.goto(`${learn.url}#commit`);
  const scenario = await download(page, 'Save', info.outputPath('run.golden'));
  await page.locator('input[type=file]').setInputFiles(scenario);
  await expect(page).toHaveURL(/#file$/);
  const html = await download(page, 'Export HTML', info.outputPath('run.html'));

  await page.goto(pathToFileURL(html).href);
  await expect(page.locator('.lab-lesson h2')).toHaveText('Committing a write');
  await expect(button(page, 'No, the client keeps waiting')).toBeVisible();
});

test('a phone shows the logs while a lesson plays, and always the verdicts and controls', async ({ page, learn }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(3_600_000);
  await page.goto(`${learn.url}#commit`);
  await button(page, 'No, the client keeps waiting').click();

  await expect(row(page, 'n3')).toBeInViewport();
  await expect(page.locator('.raft-stage')).toBeInViewport({ ratio: 0.9 });
  await button(page, 'Skip to the result').click();
  for (const part of [page.getByRole('banner'), list(page, 'Events')]) {
    await part.scrollIntoViewIfNeeded();
    await expect(row(page, 'Playback')).toBeInViewport({ ratio: 1 });
    await expect(row(page, 'Verdicts').getByText('Safety holds')).toBeInViewport();
    await expect(button(page, 'Right: see why')).toBeInViewport();
  }

  await button(page, 'Right: see why').click();
  await expect(page.locator('.lab-result')).toBeInViewport({ ratio: 0.9 });
  await button(page, 'Act on n2').click();
  await expect(page.getByRole('dialog')).toBeInViewport({ ratio: 0.99 });
});

test('the lab explains why it cannot duplicate a forwarded write or run longer', async ({ page, learn }) => {
  const load = (text) => page.locator('input[type=file]')
    .setInputFiles({ name: 'a.golden', mimeType: 'text/plain', buffer: Buffer.from(text) });
  await page.goto(learn.url);

  await load('-cluster\n-start *\n-elect 1\n-propose 2');
  await button(page, 'Forward n2→n1').click();
  await expect(page.getByRole('dialog')).toContainText('a real node forwards a write only once');
  await expect(button(page, 'Duplicate')).toHaveCount(0);
  await button(page, 'Drop').click();

  await load('# title: At the limit\n-cluster\n-run 3000\n-start *');
  await expect(page.locator('.lab-lesson h2')).toHaveText('At the limit');
  await button(page, 'Play').click();
  await expect(page.locator('.toast')).toContainText('A scenario can run for at most 3000 ticks. Rewind, or press');
});

test('the text of a loaded file stays text, and a bad file gets an error', async ({ page, learn }) => {
  const title = '</script><img src=x onerror=alert(1)>';
  const load = (text) => page.locator('input[type=file]')
    .setInputFiles({ name: 'a.golden', mimeType: 'text/plain', buffer: Buffer.from(text) });
  await page.goto(learn.url);

  await load('cluster\n<b>crash</b> 1');
  await expect(page.locator('.toast')).toContainText('Line 2: unknown command \'<b>crash</b>\'');
  await load('#'.repeat(4 * 2 ** 20 + 1));
  await expect(page.locator('.toast').last()).toContainText('a.golden is too large. A scenario can be at most 4 MiB.');
  await load(`# title: ${title}\ncluster`);
  await expect(page.locator('.lab-lesson h2')).toHaveText(title);
});

test('the exported lessons work without a server', async ({ page, context }, info) => {
  const site = info.outputPath('index.html');
  await promisify(execFile)(executable, ['learn', '--export', site], { env: environment });
  await context.setOffline(true);

  await page.goto(pathToFileURL(site).href);
  await expect(page.getByRole('option')).toHaveCount((await readLessons()).length);
  await page.getByRole('combobox').selectOption('reads');
  await button(page, 'x=A').click();
  await expect(list(page, 'Client requests')).toContainText('x=A, stale');
  await expect(page.locator('.lab-result')).toContainText('Right.');
});
