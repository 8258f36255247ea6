// Tests the service panel and its actions against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { standaloneEngine, homeCluster } from '../../ui/mock/fixtures';
import { waitUntil } from './browser';
import { clusterTest } from './mock';

const open = (page: Page, service: string) => page.locator('.services').getByText(service, { exact: true }).click();
const act = (page: Page, name: string) => page.locator('.action-bar').getByRole('button', { name, exact: true }).click();
const count = (page: Page) => page.locator('.detail h3', { hasText: 'Tasks' }).innerText();
const dialog = (page: Page) => page.locator('.action-dialog');
const group = (page: Page, name: string) => page.locator('.group summary', { hasText: name });

clusterTest('scaling shows a preview and then takes effect', {}, async (page) => {
  await open(page, 'api');
  await act(page, 'Scale');
  await page.getByLabel('Replicas').fill('6');
  assert.match(await dialog(page).innerText(), /2 new tasks will start on the least busy nodes\. Existing tasks \(4\) keep running\./);
  assert.match(await dialog(page).innerText(), /panal service scale api=6/);
  await page.getByRole('button', { name: 'Scale to 6' }).click();
  await dialog(page).waitFor({ state: 'detached' });
  await waitUntil('six run', () => count(page), (text) => text === 'Tasks 6 of 6');
});

clusterTest('the settings section shows the spec and opens the editor', {}, async (page) => {
  await open(page, 'redis');
  await page.getByRole('heading', { name: 'Settings' }).click();
  await page.locator('.settings dd').getByText('SALUDO=<b>hola</b>').waitFor();
  await page.getByRole('button', { name: 'Edit settings' }).click();
  await group(page, 'Environment').click();
  await page.getByLabel('Variables, one per line').fill('MODO=prueba 1');
  await dialog(page).getByText("panal service update --env-add 'MODO=prueba 1' --env-rm SALUDO redis").waitFor();
  await page.getByRole('button', { name: 'Save redis' }).click();
  await page.locator('.settings dd').getByText('MODO=prueba 1').waitFor();
});

clusterTest('registry credentials are sent only on request', {}, async (page, world) => {
  const login = page.getByLabel('Send my registry credentials to the nodes');
  await open(page, 'api');
  await act(page, 'Update');
  await page.getByRole('textbox', { name: 'Image' }).fill('nginx:1.27');
  assert.equal(await login.count(), 0, 'official images need no credentials');
  await page.getByRole('textbox', { name: 'Image' }).fill('registro.casa:5000/api:3.3');
  await dialog(page).getByText('panal service update --image registro.casa:5000/api:3.3 api').waitFor();
  await login.check();
  await dialog(page).getByText('panal service update --with-registry-auth --image registro.casa:5000/api:3.3 api').waitFor();
  await page.getByRole('button', { name: 'Update to 3.3' }).click();
  await dialog(page).waitFor({ state: 'detached' });
  assert.deepEqual(world.logins, ['registro.casa:5000/api:3.3']);

  await page.evaluate(() => { location.hash = '#/nodes'; });
  await page.getByRole('button', { name: 'New service' }).click();
  await page.getByRole('textbox', { name: 'Image' }).fill('registro.casa:5000/fotos:1');
  await page.getByRole('button', { name: 'Create fotos' }).click();
  await dialog(page).waitFor({ state: 'detached' });
  assert.equal(world.logins.length, 1, 'credentials were not requested again');
});

clusterTest('a service links to its networks and ports', {}, async (page, world) => {
  await open(page, 'tienda');
  assert.equal(await page.locator('.meta a').getAttribute('href'), 'http://127.0.0.1:8080/');
  await page.getByRole('link', { name: 'publica' }).click();
  await page.getByRole('heading', { name: 'publica' }).waitFor();
  assert.deepEqual(await page.locator('.detail .service').allInnerTexts().then((all) => all.map((text) => text.replace(/\s+/g, ' '))), ['tienda 6/6']);
  assert.equal(await page.locator('.card:not(.dimmed)').count(), 6, 'its tasks keep their colour');
  await page.locator('.detail .service').click();
  await page.getByRole('heading', { name: 'tienda' }).waitFor();

  Object.assign(world.services.get('s-api') ?? {}, { ports: [{ published: 9000, target: 9000, mode: 'host' }, { published: 53, target: 53, protocol: 'udp' }] });
  Object.assign(world.nodes.get('n-nas') ?? {}, { address: 'fd00::40' });
  world.touch('nodes', 'n-nas');
  for (const task of world.activeTasks('s-api')) {
    task.node = 'n-nas';
    world.touch('tasks', task.id);
  }
  await page.evaluate(() => { location.hash = '#/service/s-api'; });
  await page.locator('.meta a[href="http://[fd00::40]:9000/"]').waitFor(); // A host port links to its task's node.
  await page.locator('.meta').getByText('53/udp').waitFor();
});

clusterTest('scaling down marks the tasks that will stop', {}, async (page, world) => {
  await open(page, 'api');
  await act(page, 'Scale');
  await page.getByLabel('Replicas').fill('3');
  const marked = await page.locator('.card.affected .name').allInnerTexts();
  assert.equal(marked.length, 1);
  await page.getByLabel('Replicas').fill('0');
  await dialog(page).getByText('api will be unavailable.').waitFor();
  await page.keyboard.press('Escape');
  assert.equal(await page.locator('.card.affected').count(), 0);
  assert.equal(world.activeTasks('s-api').length, 4);
});

clusterTest('a failed update pauses with a reason and can be rolled back', {}, async (page) => {
  await open(page, 'api');
  await act(page, 'Update');
  await page.keyboard.type('broken'); // Replace the tag, which is selected.
  assert.match(await dialog(page).innerText(), /panal service update --image registro\.casa:5000\/api:broken api/);
  await page.getByRole('button', { name: 'Update to broken' }).click();
  await page.locator('.reason', { hasText: 'The update is paused' }).waitFor();
  await page.locator('.notice', { hasText: 'api: update paused' }).waitFor();
  await page.locator('.last-lines', { hasText: 'cannot open <b>app.conf</b>' }).waitFor();
  await act(page, 'Roll back');
  await page.getByRole('button', { name: 'Roll back to tag 3.2' }).click();
  await waitUntil('all four run the old version', () => page.locator('.task').allInnerTexts(), (rows) => rows.filter((row) => !/exit/.test(row)).length === 4);
  await page.locator('.reason:not(.is-over)').first().waitFor({ state: 'detached' });
  await page.getByRole('heading', { name: 'Rolled back to api:3.2' }).waitFor();
});

clusterTest('a pending task lists the reason for each node and possible fixes', { world: () => homeCluster(false, true) }, async (page) => {
  await page.locator('.pending-tasks .card').click();
  const reasons = await page.locator('.reason li').allInnerTexts();
  assert.deepEqual(reasons.map((text) => text.replace(/\s+/g, ' ')), [
    'laptop-ana lacks label disk=ssd', 'laptop-luis lacks label disk=ssd', 'oficina lacks label disk=ssd', 'nas 1.1 GB free, 2 GB needed', 'pi-cocina is down',
  ]);
  await page.locator('.reason .command', { hasText: 'panal node update --label-add disk=ssd laptop-ana' }).waitFor();
});

clusterTest('draining a node warns about outages and about data that stays', {}, async (page) => {
  await page.locator('.node .head', { hasText: 'laptop-ana' }).click();
  await act(page, 'Drain');
  await dialog(page).getByText('panal volume adopt --node laptop-ana datos').waitFor();
  assert.match(await dialog(page).innerText(), /postgres will stop and wait for laptop-ana, which has its data in datos\./);
  assert.doesNotMatch(await dialog(page).innerText(), /until it has moved/);
  await dialog(page).getByRole('button', { name: 'Drain' }).click();
  await page.locator('.node .head', { hasText: 'laptop-ana' }).getByText('drained').waitFor();
  await page.getByRole('button', { name: 'Activate' }).waitFor();
});

clusterTest('the log of all tasks can be searched', {}, async (page) => {
  await open(page, 'tienda');
  await page.getByRole('button', { name: 'Open and search the logs' }).click();
  await page.locator('.whole-log li').first().waitFor();
  await page.getByRole('searchbox', { name: 'Search the logs' }).fill('slow query');
  const lines = await waitUntil('only those', () => page.locator('.whole-log li').allInnerTexts(), (all) => all.every((line) => line.includes('slow query')));
  assert.ok(lines.length > 3 && lines.every((line) => /tienda\.\d/.test(line) && !line.includes('\u001b')));
});

clusterTest('a terminal opens in a task', {}, async (page) => {
  await open(page, 'tienda');
  await page.locator('.task').first().click();
  await page.getByRole('button', { name: 'Terminal in tienda.1' }).click();
  const screen = page.locator('.xterm-rows');
  await screen.getByText('/ #').first().waitFor();
  await page.keyboard.type('echo hola');
  await page.keyboard.press('Enter');
  await waitUntil('it answers', () => screen.innerText(), (text) => text.split('hola').length === 3);
  await page.keyboard.type('size\n');
  await waitUntil('it knows its size', () => screen.innerText(), (text) => /\d{2} \d{2,3}/.test(text));
  await page.keyboard.type('exit\n');
  await page.getByRole('button', { name: 'Reconnect' }).click();
  await screen.getByText('/ #').first().waitFor();
});

clusterTest('images, networks and secrets are listed with their users', { hash: '#/storage/images' }, async (page) => {
  const row = (text: string) => page.locator('tr', { hasText: text });
  assert.match(await row('postgres:16.4').innerText(), /laptop-ana\s+postgres/);
  assert.match(await row('agente:1.1').innerText(), /every node/);
  await page.evaluate(() => { location.hash = '#/settings/networks'; });
  assert.match(await row('interna').innerText(), /overlay\s+10\.0\.1\.0\/24\s+tienda, api/);
  await page.getByRole('link', { name: 'Secrets and configs' }).click();
  await row('db-password').waitFor();
});

clusterTest('a service is created from the short form', {}, async (page) => {
  await page.getByRole('button', { name: 'New service' }).click();
  await page.keyboard.type('registro.casa:5000/blog:2.1');
  await page.getByRole('textbox', { name: 'Port' }).fill('8088:80');
  await page.getByRole('button', { name: 'Increase' }).click();
  await dialog(page).getByText('panal service create --name blog --replicas 2 --publish 8088:80 registro.casa:5000/blog:2.1').waitFor();
  await page.getByRole('button', { name: 'Create blog' }).click();
  await waitUntil('two run', () => count(page), (text) => text === 'Tasks 2 of 2');
  assert.match((await page.locator('.meta a').getAttribute('href')) ?? '', /:8088\/$/);
});

clusterTest('an engine without a swarm shows its containers, and stops and starts them', { world: standaloneEngine }, async (page) => {
  await page.locator('.health-summary', { hasText: 'This node is not in a swarm' }).waitFor();
  const names = await page.locator('.node .card .name').allInnerTexts();
  assert.deepEqual(names.map((name) => name.replace('\n', '')), ['blog-db-1', 'pruebas', 'blog-web-1', 'blog-web-2']);
  await open(page, 'web');
  await page.locator('.meta').getByText('Compose project blog').waitFor();
  await act(page, 'Stop');
  await dialog(page).getByText('panal compose --project-name blog stop web').waitFor();
  await dialog(page).getByRole('button', { name: 'Stop' }).click();
  await waitUntil('both stopped', () => page.locator('.node .card.is-done').count(), (n) => n === 3);
  await act(page, 'Start');
  await dialog(page).getByRole('button', { name: 'Start' }).click();
  await waitUntil('both run', () => page.locator('.node .card.is-run').count(), (n) => n === 3);
});
