// Tests the sites of a lab on real nodes.
import assert from 'node:assert/strict';
import { pageTest, waitUntil } from './browser';
import { type Opened, enterCode, lab, startUi } from './lab';
import { button } from './tour';

const name = 'browser-sites';
/** The timeout is generous, so that a busy host does not fail the test. */
const timeoutMs = 120_000;

let opened: Opened | undefined;
const serve = async () => {
  opened = await startUi(1, 0, ['browser-sites-engine', name]);
  return opened;
};

// While the test disconnects the only manager, a worker responds to the page's requests for the cluster.
const allowedErrors = /status of 503 .*\/lab\/engine\//;

pageTest('a node of a real lab moves to another site while its service responds', { serve, allowedErrors }, async (page) => {
  page.setDefaultTimeout(timeoutMs);
  await enterCode(page, opened?.code ?? '');
  await page.getByRole('link', { name: 'Lab' }).click();
  await page.getByRole('button', { name: '1 manager, 2 workers' }).click();
  await page.getByRole('button', { name: 'WireGuard and NAT' }).click();
  await button(page, 'lab-up').click();
  await page.getByText('up --managers 1 --workers 2 --transport wireguard --site public=node1 --site home=node2,node3').waitFor();
  await page.locator('.xterm-rows', { hasText: 'node1 $' }).waitFor(); // The terminal takes the focus when it opens.
  assert.equal(await page.getByLabel('Site of node3').inputValue(), 'home');
  const docker = (...args: string[]) => lab(name, 'exec', 'node1', 'docker', ...args);
  assert.match(lab(name, 'exec', 'node1', 'panal', 'info'), /Transport: wireguard/);

  docker('service', 'create', '--detach', '--name', 'app', '--publish', '3000:3000', '--constraint', 'node.hostname==node3', 'saludos:1');
  const url = await page.locator('.running a').getAttribute('href') ?? '';
  const request = async () => (await fetch(url, { signal: AbortSignal.timeout(2000) })).text();
  const greeting = await waitUntil('the service responds', request, (text) => text.startsWith('Saludos'), timeoutMs);

  await page.getByLabel('Site name').fill('cafe');
  await page.getByLabel('MTU').fill('1400');
  await page.getByLabel('Random ports').check();
  await button(page, 'site-add').click();
  await page.getByText('192.168.2.0/24, NAT with random ports at 203.0.113.102, MTU 1400').waitFor();
  await page.getByLabel('Site of node3').selectOption('cafe');
  await page.locator('.machine', { hasText: '192.168.2.3' }).waitFor();
  await waitUntil('the same task responds from the new site', request, (text) => text === greeting, timeoutMs);

  // The browser and the terminal also reach a node that is only at a site.
  await button(page, 'machine-node3').click();
  await page.locator('.xterm-rows', { hasText: 'node3 $' }).waitFor();
  for (const node of ['node1', 'node2']) lab(name, 'cut', node);
  await waitUntil('the task responds through its own node', request, (text) => text === greeting, timeoutMs);
  for (const node of ['node1', 'node2']) lab(name, 'heal', node);

  await page.getByLabel('Site name').fill('cafe');
  await button(page, 'site-add').click();
  await page.getByRole('alert').getByText('site cafe already exists').waitFor();
  assert.equal(await button(page, 'site-remove-cafe').count(), 0);
  await page.getByLabel('Site of node3').selectOption('home');
  await button(page, 'site-remove-cafe').click();
  await button(page, 'site-node-cafe').waitFor({ state: 'detached' });
  assert.doesNotMatch(lab(name, 'site', 'ls'), /cafe/);
});
