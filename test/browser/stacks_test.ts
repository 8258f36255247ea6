// Tests creating, correcting, updating, opening and removing a stack on a real node.
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { editorText, fillEditor, goTo, pageSuite, waitUntil } from './browser';
import { type Opened, enterCode, lab, runPanal, startUi } from './lab';

const timeoutMs = 120_000;
const engineLab = 'browser-stacks';
let opened: Opened | undefined;
const serve = async () => {
  process.env['PASSWORD'] = 'of panal ui'; // The environment of `panal ui` must not reach a stack.
  opened = await startUi(1, 0, [engineLab, `${engineLab}-unused`]);
  return opened;
};
const step = pageSuite('a stack on a real node', { serve });

const file = `services:
  web:
    imagee: saludos:1
    ports: ["3000:3000"]
    environment: [PASSWORD, "SALUDO=\${SALUDO}"]
`;
const fileWithState = `services:
  web:
    image: saludos:1
  db:
    image: saludos:1
    stop_signal: KILL
    environment: {HASH: '$$2y$$10$$abc', HOME_DIR: '$\${HOME}', LINES: "a\\r\\nb\\n", ANSWER: 'no'}
    labels: {price: '5$$'}
    secrets: [{source: key, target: db.key, mode: 0400}]
    configs: [settings]
    volumes: ['data:/data', '/cache']
secrets: {key: {environment: KEY}}
configs: {settings: {content: 'root $$uri'}}
volumes: {data: {labels: {tier: db}}}
`;
const docker = (...args: string[]): string => runPanal('--host', `unix:///var/lib/panal-lab/${engineLab}/node1/docker.sock`, ...args);
const curl = () => lab(engineLab, 'exec', 'switch', 'curl', '-s', 'http://10.88.0.1:3000/');

const service = (page: Page, name: string) => page.locator('tr', { hasText: `tienda_${name}` });
const openTab = (page: Page, name: string) => page.locator('.page-tabs').getByRole('link', { name }).click();

async function deploy(page: Page): Promise<void> {
  await page.locator('.steps').getByRole('button', { name: 'Close' }).click();
  await page.getByRole('button', { name: 'Deploy tienda' }).click();
  await page.getByRole('heading', { name: /^(Deployed|Nothing has changed)$/ }).waitFor({ timeout: timeoutMs });
}

step('a typo is located and a correction is suggested', async (page) => {
  await enterCode(page, opened?.code ?? '');
  await page.getByRole('link', { name: 'New project' }).click();
  await page.getByLabel('Runs on').selectOption('swarm');
  await page.getByRole('textbox', { name: 'Name' }).fill('tienda');
  await fillEditor(page, file);
  assert.match(await page.locator('.fault').innerText(), /compose.yaml, line 3, column 5\s+.*'imagee' not allowed \(did you mean image\?\)/);
});

step('the corrected file deploys once its variable is set', async (page) => {
  await fillEditor(page, file.replace('imagee', 'image'));
  await page.getByText('These variables need a value: SALUDO.').waitFor();
  await page.getByRole('textbox', { name: 'SALUDO' }).fill('hola');
  await page.getByRole('button', { name: 'Deploy tienda' }).click();
  await service(page, 'web').getByText('swarm, 1 of 1').waitFor({ timeout: timeoutMs });
  assert.match(curl(), /Saludos/);
  assert.equal(docker('service', 'inspect', '--format', '{{.Spec.TaskTemplate.ContainerSpec.Env}}', 'tienda_web').trim(), '[PASSWORD SALUDO=hola]');
  await openTab(page, 'Source');
  await page.getByText('No changes.').waitFor();
});

step('a changed file shows its plan and updates the stack', async (page) => {
  await fillEditor(page, `${file.replace('imagee: saludos:1', 'image: saludos:2')}    deploy: {replicas: 2}\n`);
  await page.locator('.beside').getByText('saludos:1 → saludos:2').waitFor();
  await page.getByLabel('Send my registry credentials to the nodes').check();
  await page.getByText('--with-registry-auth').waitFor();
  await Promise.all([page.waitForRequest('**/stacks/deploy'), deploy(page)]);
  await openTab(page, 'Services');
  await waitUntil('two run', () => service(page, 'web').innerText(), (text) => /2 of 2\s+saludos:2/.test(text), timeoutMs);
});

step('the history shows what a revision has changed, and rolls back', async (page) => {
  await openTab(page, 'Revisions');
  const history = page.locator('.revisions');
  await history.getByRole('button', { name: /^Revision 2/ }).click();
  await history.getByText('saludos:1 → saludos:2').waitFor();
  await history.getByRole('button', { name: /^Revision 1/ }).click();
  await history.getByRole('button', { name: 'Roll back to revision 1' }).click();
  await history.getByText('saludos:2 → saludos:1').waitFor();
  await history.getByText('Volumes keep their current data.').waitFor();
  await history.getByRole('button', { name: 'Roll back', exact: true }).click();
  await history.getByText('current, returned to 1').waitFor();
  await page.getByRole('heading', { name: 'Rolled back' }).waitFor({ timeout: timeoutMs });
  assert.match(docker('service', 'inspect', '--format', '{{.Spec.TaskTemplate.ContainerSpec.Image}}', 'tienda_web'), /^saludos:1/);
});

step('a user with the role read gets no controls', async (page) => {
  const reader = await page.context().newPage();
  await reader.route('**/panal/whoami', (route) => route.fulfill({ json: { Name: 'ana', Role: 'read' } }));
  await reader.addInitScript((token) => sessionStorage.setItem('panal-session', token ?? ''), await page.evaluate(() => sessionStorage.getItem('panal-session')));
  await reader.goto(page.url());
  await reader.getByRole('button', { name: /^Revision 2/ }).click();
  await reader.getByText('saludos:1 → saludos:2').waitFor();
  assert.equal(await reader.getByRole('button', { name: /Roll back|Remove|Restart|Stop/ }).or(reader.getByRole('link', { name: 'Source' })).count(), 0);
  for (const hash of ['#/storage/images', '#/settings/networks']) {
    await goTo(reader, hash);
    await reader.locator('td', { hasText: /saludos|ingress/ }).first().waitFor();
    assert.equal(await reader.locator('.page button:not(th button)').count(), 0);
  }
  await reader.close();
});

step('the running stack opens in the editor, and deploying that text changes nothing', async (page) => {
  await openTab(page, 'Source');
  const readState = () => ({
    specs: docker('service', 'inspect', '--format', '{{json .Spec}}', 'tienda_web', 'tienda_db').trim().split('\n').map((line): unknown => JSON.parse(line)),
    tasks: docker('service', 'ps', '--quiet', 'tienda_db'),
    revisions: docker('stack', 'history', '--quiet', 'tienda'),
    objects: [docker('secret', 'inspect', 'tienda_key'), docker('config', 'inspect', 'tienda_settings'), docker('volume', 'inspect', 'tienda_data')],
  });
  await fillEditor(page, fileWithState);
  await page.getByLabel('KEY', { exact: true }).fill('secret');
  await deploy(page);
  const before = readState();

  await page.getByRole('button', { name: 'Discard the edits' }).click();
  await page.getByText('this one was generated from the running services.').waitFor();
  await page.getByText('db, web', { exact: true }).waitFor();
  await page.getByText('No changes.').waitFor();
  assert.equal(await editorText(page), docker('stack', 'export', 'tienda'));
  assert.equal(await page.locator('.beside').getByRole('alert').count(), 0);
  await deploy(page);
  assert.deepEqual(readState(), before);

  docker('service', 'update', '--detach', '--container-label-rm', 'com.docker.stack.namespace', 'tienda_db');
  await page.reload();
  assert.match(await page.locator('.beside').getByRole('alert').innerText(), /cannot express[^]*db service[^]*labels/);
});

step('the stack is removed with its network', async (page) => {
  await page.getByRole('button', { name: 'Remove', exact: true }).click();
  await page.locator('.confirm-form').getByText(/networks, secrets and configs: tienda_/).waitFor();
  await page.getByRole('button', { name: 'Remove tienda' }).click();
  await page.getByText('No projects yet.').waitFor();
  assert.equal(docker('service', 'ls', '--quiet').trim(), '');
  assert.ok(!docker('network', 'ls').includes('tienda'));
});

step('a secret, a network and a volume are created and removed', async (page) => {
  for (const [kind, hash] of Object.entries({ secret: '#/settings/secrets', network: '#/settings/networks', volume: '#/storage' })) {
    await goTo(page, hash);
    await page.getByRole('button', { name: `New ${kind}` }).click();
    const form = page.getByRole('form', { name: `New ${kind}` });
    await form.getByRole('textbox', { name: 'Name' }).fill(`mi-${kind}`);
    if (kind === 'secret') await form.getByRole('textbox', { name: 'Content' }).fill('clave');
    await form.getByRole('button', { name: `Create mi-${kind}` }).click();
    const row = page.locator('.page tr:not(.asked)', { hasText: `mi-${kind}` });
    await row.waitFor();
    assert.ok(docker(kind, 'ls').includes(`mi-${kind}`));
    await row.getByRole('button', { name: /^Remove/ }).click();
    await page.locator('.confirm-form .go').click();
    await row.waitFor({ state: 'detached' });
    assert.ok(!docker(kind, 'ls').includes(`mi-${kind}`));
  }
});

step('a backup is taken, and a volume is restored from it', async (page) => {
  const target = `/var/lib/panal-lab/${engineLab}/nas`;
  const shell = (script: string) => docker('run', '--rm', '-v', 'notas:/v', '--entrypoint', 'sh', 'saludos:1', '-c', script).trim();
  const section = page.locator('.backups');
  const click = (name: string) => section.getByRole('button', { name }).click({ timeout: timeoutMs });
  mkdirSync(target);
  docker('volume', 'prune', '--all', '--force');
  shell('echo uno > /v/nota');
  docker('backup', 'target', target, '--keep', 'all');
  await openTab(page, 'Backups');
  await click('Back up now');
  await click('Start the backup');
  await section.getByText('is complete, with').waitFor({ timeout: timeoutMs });

  docker('backup', 'now'); // Setting the target has started a backup too, so another one may still be running.
  shell('echo dos > /v/nota');
  await click('Restore a volume');
  await section.locator('select').nth(1).selectOption({ index: 1 }, { timeout: timeoutMs });
  await click('Restore notas');
  await section.getByText(/notas on node1 has the data of/).waitFor({ timeout: timeoutMs });
  assert.equal(shell('cat /v/nota'), 'uno');
});
