// The lab. The scene "isolated-leader" is also docs/images/learn.png.
import { startLearn } from '../support/learn.js';

export const needsCluster = false;

export default async function ({ page, capture }) {
  const learn = await startLearn();
  const press = (name) => page.getByRole('button', { name }).first().click();
  await page.emulateMedia({ reducedMotion: 'reduce' });

  async function answer(lesson, questions) {
    await page.goto(`${learn.url}?${lesson}#${lesson}`);
    for (let at = 0; at < questions; at++) {
      if (at > 0) await press('Next question');
      await page.locator('.lab-choices button').first().click();
      await press('Skip to the result');
      await page.locator('.lab-result p').first().waitFor();
    }
  }

  try {
    await answer('basics', 0);
    await page.locator('.lab-choices').waitFor();
    await capture('learn-question');
    for (const [lesson, questions] of [['isolated-leader', 2], ['old-terms', 1], ['snapshot', 2], ['lying-disk', 3]]) {
      await answer(lesson, questions);
      await capture(`learn-${lesson}`);
    }

    await answer('five-nodes', 0);
    await press('Act on n1');
    await capture('learn-menu');
    await press('Time out');
    for (let events = 0; events < 3; events++) await press('Next event');
    await press('Step forward');
    await page.getByRole('button', { name: /^RequestVote response/ }).first().waitFor();
    await capture('learn-sandbox');
    await press(/^RequestVote response/);
    await capture('learn-message');
  } finally {
    await learn.stop();
  }
}
