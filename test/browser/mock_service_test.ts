// A service's view and what one may do, against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { alone, household } from '../../ui/mock/fixtures';
import { soon } from './browser';
import { inCluster } from './mock';

const open = (page: Page, service: string) => page.locator('.services').getByText(service, { exact: true }).click();
const act = (page: Page, name: string) => page.locator('.acts').getByRole('button', { name, exact: true }).click();
const count = (page: Page) => page.locator('.detail h3', { hasText: 'Tasks' }).innerText();
const question = (page: Page) => page.locator('.ask');
const group = (page: Page, name: string) => page.locator('.group summary', { hasText: name });

inCluster('scaling says what will happen, and then it does', {}, async (page) => {
  await open(page, 'api');
  await act(page, 'Scale');
  await page.getByLabel('Replicas').fill('6');
  assert.match(await question(page).innerText(), /2 new tasks will start on the least busy nodes\. Existing tasks \(4\) keep running\./);
  assert.match(await question(page).innerText(), /docker service scale api=6/);
  await page.getByRole('button', { name: 'Scale to 6' }).click();
  await question(page).waitFor({ state: 'detached' });
  await soon('six run', () => count(page), (text) => text === 'Tasks 6 of 6');
});

inCluster('how a service was asked for stands behind its settings', {}, async (page) => {
  await open(page, 'redis');
  await page.getByText('Settings', { exact: true }).click();
  await page.locator('.settings dd').getByText('SALUDO=<b>hola</b>').waitFor();
  await page.getByRole('button', { name: 'Edit settings' }).click();
  await group(page, 'Environment').click();
  await page.getByLabel('Variables, one per line').fill('MODO=prueba 1');
  await question(page).getByText("docker service update --env-add 'MODO=prueba 1' --env-rm SALUDO redis").waitFor();
  await page.getByRole('button', { name: 'Save redis' }).click();
  await page.locator('.settings dd').getByText('MODO=prueba 1').waitFor();
});

inCluster('a private image: nodes get the login if one wants it, for that image alone', {}, async (page, world) => {
  const login = page.getByLabel('Send my registry credentials to the nodes');
  await open(page, 'api');
  await act(page, 'Update');
  await page.getByRole('textbox', { name: 'Image' }).fill('nginx:1.27');
  assert.equal(await login.count(), 0, 'no login for what everybody may have');
  await page.getByRole('textbox', { name: 'Image' }).fill('registro.casa:5000/api:3.3');
  await question(page).getByText('docker service update --image registro.casa:5000/api:3.3 api').waitFor();
  await login.check();
  await question(page).getByText('docker service update --with-registry-auth --image registro.casa:5000/api:3.3 api').waitFor();
  await page.getByRole('button', { name: 'Update to 3.3' }).click();
  await question(page).waitFor({ state: 'detached' });
  assert.deepEqual(world.logins, ['registro.casa:5000/api:3.3']);

  await page.evaluate(() => { location.hash = '#/'; });
  await page.getByRole('button', { name: 'New service' }).click();
  await page.getByRole('textbox', { name: 'Image' }).fill('registro.casa:5000/fotos:1');
  await page.getByRole('button', { name: 'Create fotos' }).click();
  await question(page).waitFor({ state: 'detached' });
  assert.equal(world.logins.length, 1, 'nobody wanted it');
});

inCluster("a service's network opens, and its ports do", {}, async (page, world) => {
  await open(page, 'tienda');
  assert.equal(await page.locator('.meta a').getAttribute('href'), 'http://127.0.0.1:8080/');
  await page.getByRole('link', { name: 'publica' }).click();
  await page.getByRole('heading', { name: 'publica' }).waitFor();
  assert.deepEqual(await page.locator('.detail .service').allInnerTexts().then((all) => all.map((text) => text.replace(/\s+/g, ' '))), ['tienda 6/6']);
  assert.equal(await page.locator('.card:not(.unlit)').count(), 6, 'its tasks keep their colour');
  await page.locator('.detail .service').click();
  await page.getByRole('heading', { name: 'tienda' }).waitFor();

  Object.assign(world.services.get('s-api') ?? {}, { ports: [{ published: 9000, target: 9000, mode: 'host' }, { published: 53, target: 53, protocol: 'udp' }] });
  Object.assign(world.nodes.get('n-nas') ?? {}, { address: 'fd00::40' });
  world.touch('nodes', 'n-nas');
  for (const task of world.of('s-api')) {
    task.node = 'n-nas';
    world.touch('tasks', task.id);
  }
  await page.evaluate(() => { location.hash = '#/service/s-api'; });
  await page.locator('.meta a[href="http://[fd00::40]:9000/"]').waitFor(); // such a port answers where its task runs
  await page.locator('.meta').getByText('53/udp').waitFor();
});

inCluster('scaling down marks the tasks that will stop', {}, async (page, world) => {
  await open(page, 'api');
  await act(page, 'Scale');
  await page.getByLabel('Replicas').fill('3');
  const marked = await page.locator('.card.touched .name').allInnerTexts();
  assert.equal(marked.length, 1);
  await page.getByLabel('Replicas').fill('0');
  await question(page).getByText('api will be unavailable.').waitFor();
  await page.keyboard.press('Escape');
  assert.equal(await page.locator('.card.touched').count(), 0);
  assert.equal(world.of('s-api').length, 4);
});

inCluster('a bad update stops, the page says why, and brings back what was', {}, async (page) => {
  await open(page, 'api');
  await act(page, 'Update');
  await page.keyboard.type('broken'); // over the tag, which is selected
  assert.match(await question(page).innerText(), /docker service update --image registro\.casa:5000\/api:broken api/);
  await page.getByRole('button', { name: 'Update to broken' }).click();
  await page.locator('.reason', { hasText: 'The update is paused' }).waitFor();
  await page.locator('.notice', { hasText: 'api: update paused' }).waitFor();
  await act(page, 'Roll back');
  await page.getByRole('button', { name: 'Roll back to 3.2' }).click();
  await soon('all four run the old version', () => page.locator('.task').allInnerTexts(), (rows) => rows.filter((row) => !/exit/.test(row)).length === 4);
  await page.locator('.reason:not(.is-over)').first().waitFor({ state: 'detached' });
});

inCluster('a task without a place: every node with its reason, and what would help', { world: () => household(false, true) }, async (page) => {
  await page.locator('.homeless .card').click();
  const reasons = await page.locator('.reason li').allInnerTexts();
  assert.deepEqual(reasons.map((text) => text.replace(/\s+/g, ' ')), [
    'laptop-ana lacks label disk=ssd', 'laptop-luis lacks label disk=ssd', 'oficina lacks label disk=ssd', 'nas 1.1 GB free, 2 GB needed', 'pi-cocina is down',
  ]);
  await page.locator('.reason .command', { hasText: 'docker node update --label-add disk=ssd laptop-ana' }).waitFor();
});

inCluster('draining a node names what stops answering', {}, async (page) => {
  await page.locator('.node .head', { hasText: 'laptop-ana' }).click();
  await act(page, 'Drain');
  assert.match(await question(page).innerText(), /postgres runs only on this node and will be unavailable until it has moved\./);
  await question(page).getByRole('button', { name: 'Drain' }).click();
  await page.locator('.node .head', { hasText: 'laptop-ana' }).getByText('drained').waitFor();
  await soon('postgres runs elsewhere', () => page.locator('.card.is-run', { hasText: 'postgres' }).count(), (n) => n === 1);
  await page.getByRole('button', { name: 'Activate' }).waitFor();
});

inCluster('the log of all tasks can be searched', {}, async (page) => {
  await open(page, 'tienda');
  await page.getByRole('button', { name: 'Open and search the logs' }).click();
  await page.locator('.whole-log li').first().waitFor();
  await page.getByRole('searchbox', { name: 'Search the logs' }).fill('slow query');
  const lines = await soon('only those', () => page.locator('.whole-log li').allInnerTexts(), (all) => all.every((line) => line.includes('slow query')));
  assert.ok(lines.length > 3 && lines.every((line) => /tienda\.\d/.test(line) && !line.includes('\u001b')));
});

inCluster('a terminal into a task', {}, async (page) => {
  await open(page, 'tienda');
  await page.locator('.task').first().click();
  await page.getByRole('button', { name: 'Terminal in tienda.1' }).click();
  const screen = page.locator('.xterm-rows');
  await screen.getByText('/ #').first().waitFor();
  await page.keyboard.type('echo hola');
  await page.keyboard.press('Enter');
  await soon('it answers', () => screen.innerText(), (text) => text.split('hola').length === 3);
  await page.keyboard.type('size\n');
  await soon('it knows its size', () => screen.innerText(), (text) => /\d{2} \d{2,3}/.test(text));
  await page.keyboard.type('exit\n');
  await page.getByRole('button', { name: 'Reconnect' }).click();
  await screen.getByText('/ #').first().waitFor();
});

inCluster('images with the nodes that have them, volumes, networks, secrets by name', { at: '#/stock' }, async (page) => {
  const row = (text: string) => page.locator('tr', { hasText: text });
  assert.match(await row('postgres:16.4').innerText(), /laptop-ana\s+postgres/);
  assert.match(await row('agente:1.1').innerText(), /every node/);
  assert.match(await row('interna').innerText(), /overlay\s+10\.0\.1\.0\/24\s+tienda, api/);
  await row('db-password').waitFor();
});

inCluster('a new service by a few words', {}, async (page) => {
  await page.getByRole('button', { name: 'New service' }).click();
  await page.keyboard.type('registro.casa:5000/blog:2.1');
  await page.getByRole('textbox', { name: 'Port' }).fill('8088:80');
  await page.getByRole('button', { name: 'Increase' }).click();
  await question(page).getByText('docker service create --name blog --replicas 2 --publish 8088:80 registro.casa:5000/blog:2.1').waitFor();
  await page.getByRole('button', { name: 'Create blog' }).click();
  await soon('two run', () => count(page), (text) => text === 'Tasks 2 of 2');
  assert.match((await page.locator('.meta a').getAttribute('href')) ?? '', /:8088\/$/);
});

inCluster('an engine without a swarm shows its containers, and stops and starts them', { world: alone }, async (page) => {
  await page.locator('.verdict', { hasText: 'This node is not in a swarm' }).waitFor();
  const names = await page.locator('.node .card .name').allInnerTexts();
  assert.deepEqual(names.map((name) => name.replace('\n', '')), ['db.1', 'pruebas', 'web.1', 'web.2']);
  await open(page, 'web');
  await act(page, 'Stop');
  await question(page).getByText('docker compose --project-name blog stop web').waitFor();
  await question(page).getByRole('button', { name: 'Stop' }).click();
  await soon('both stopped', () => page.locator('.node .card.is-done').count(), (n) => n === 3);
  await act(page, 'Start');
  await question(page).getByRole('button', { name: 'Start' }).click();
  await soon('both run', () => page.locator('.node .card.is-run').count(), (n) => n === 3);
});
