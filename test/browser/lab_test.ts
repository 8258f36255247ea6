// Tests the lab on real nodes, from the start screen to the end of the tour.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pageTest, waitUntil } from './browser';
import { type Opened, engineLab, enterCode, lab, startUi, uiLabName } from './lab';
import { button, dropFile, startLab, takeTour } from './tour';

/** The timeout is generous, so that a busy host does not fail the test. */
const timeoutMs = 180_000;

let opened: Opened | undefined;
const serve = async () => {
  opened = await startUi();
  lab(engineLab, 'exec', 'node1', 'docker', 'tag', 'saludos:1', 'own:1');
  return opened;
};

pageTest('the tour can be completed in a real lab', { serve, allowedErrors: /status of (400|409)/ }, async (page) => {
  page.setDefaultTimeout(timeoutMs);
  await enterCode(page, opened?.code ?? '');
  await startLab(page, 'Lab', '1 manager, 2 workers');
  await page.locator('.xterm-rows', { hasText: 'node1 $' }).waitFor(); // The terminal takes the focus when it opens.
  await page.getByRole('textbox', { name: 'Image on this computer or in a registry' }).fill('own:1');
  await button(page, 'lab-bring').click();
  await page.getByText('Imported own:1 into the lab').waitFor();
  assert.match(lab(uiLabName, 'exec', 'node1', 'docker', 'run', '--rm', 'own:1', 'hostname'), /^\w{12}$/m);

  await takeTour(page);
  await page.getByRole('heading', { name: 'Tour complete' }).waitFor();
  const screen = page.locator('.one-terminal:not(.behind) .xterm-rows');
  await waitUntil('the last command has its answer', () => screen.innerText(), (text) => /Saludos desde \w{12}, version 2/.test(text));

  const directory = mkdtempSync(join(tmpdir(), 'panal-browser-')); // The machines share the host's file system.
  const terminal = page.locator('.one-terminal:not(.behind)');
  await terminal.locator('.xterm').click();
  await page.keyboard.type(`cd ${directory} && pwd\n`);
  await waitUntil('it is there', () => screen.innerText(), (text) => text.includes(`\n${directory}`));
  await dropFile(page, '.one-terminal:not(.behind)', 'a b.txt', 'one');
  await page.getByText(`Uploaded a b.txt (3 B) to ${directory} on`).waitFor();
  await dropFile(page, '.one-terminal:not(.behind)', 'a b.txt', 'two');
  await page.getByText('a b.txt already exists.').waitFor();
  assert.equal(readFileSync(join(directory, 'a b.txt'), 'utf8'), 'one');
  await page.getByRole('button', { name: 'Replace' }).click();
  await page.getByText(`Uploaded a b.txt (3 B) to ${directory} on`).waitFor();
  assert.equal(readFileSync(join(directory, 'a b.txt'), 'utf8'), 'two');
  const refused = await page.evaluate(async () => {
    const headers = { 'X-Panal-Session': sessionStorage.getItem('panal-session') ?? '' };
    const send = async (name: string) => (await fetch(`/lab/nodes/node1/files?name=${encodeURIComponent(name)}`, { method: 'POST', headers, body: 'x' })).status;
    return [await send('../x'), await send('..'), await send('')];
  });
  assert.deepEqual(refused, [400, 400, 400]);
  assert.deepEqual(readdirSync(directory), ['a b.txt']);
  rmSync(directory, { recursive: true });

  const port = await page.locator('.running a').getAttribute('href');
  const body = await (await fetch(port ?? '')).text();
  assert.match(body, /^Saludos desde \w{12}, version 2$/m);

  const name = await page.locator('.machine:not(.off)', { hasText: 'worker' }).locator('b').first().innerText(); // The tour left one machine powered off.
  const machine = page.locator('.machine', { hasText: name });
  const stateNow = () => lab(uiLabName, 'exec', 'node1', 'docker', 'node', 'ls', '--filter', `name=${name}`, '--format', '{{.Status}}').trim();
  await button(page, `cable-${name}`).click();
  await machine.getByText('down: disconnected').waitFor();
  assert.equal(stateNow(), 'Down');
  await button(page, `cable-${name}`).click();
  await machine.getByText('worker').waitFor();
  assert.equal(stateNow(), 'Ready');

  await button(page, 'machine-node4').click();
  await button(page, 'lab-remove').click();
  await button(page, 'lab-remove-sure').click();
  await button(page, 'machine-node4').waitFor({ state: 'detached' });
  assert.doesNotMatch(lab(uiLabName, 'ls'), /node4/);
  await button(page, 'lab-down').click();
  await button(page, 'lab-down-sure').click();
  await button(page, 'lab-up').waitFor();
});
