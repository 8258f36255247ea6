// Tests the cluster view on real nodes. Each test continues from the state that the previous one left.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { goTo, pageSuite, waitUntil } from './browser';
import { type Opened, enterCode, lab, startUi } from './lab';
import { type Shifts, watchShifts } from './layout_shifts';

/** Detecting a failed node and rescheduling its tasks both take time. */
const timeoutMs = 120_000;

const engineLab = 'browser-swarm';
let opened: Opened | undefined;
let shifts: () => Promise<Shifts>;
/** The limit on layout shifts while a service is deployed or a node fails and returns. */
const maxLayoutShift = 0.02;
const halfScreen = { width: 1024, height: 768 };
const fullScreen = { width: 1440, height: 900 };

async function assertStableLayout(seen: () => Promise<Shifts>, before: Shifts, when: string): Promise<void> {
  const { sum, what } = await seen();
  assert.ok(sum - before.sum < maxLayoutShift, `nothing jumps ${when}, but ${sum - before.sum}: ${what.slice(before.what.length).join('; ')}`);
}

/** Opens the same view in a half-screen window. */
async function openBeside(page: Page): Promise<Page> {
  const token = await page.evaluate(() => sessionStorage.getItem('panal-session') ?? '');
  const other = await page.context().newPage();
  await other.setViewportSize(halfScreen);
  await other.addInitScript((kept) => sessionStorage.setItem('panal-session', kept), token);
  await other.goto(page.url());
  await other.locator('.stats', { hasText: /\d [KM]B/ }).waitFor();
  return other;
}
const serve = async () => {
  opened = await startUi(3, 1, [engineLab, engineLab]); // one lab for both tabs, as in `panal lab ui`
  return opened;
};
const step = pageSuite('on a real cluster', { serve, allowedErrors: /status of (400|403|404|500|503)/ });

const act = (page: Page, name: string) => page.locator('.action-bar').getByRole('button', { name, exact: true }).click();
const dialog = (page: Page) => page.locator('.action-dialog');
const openGroup = (page: Page, name: string) => page.locator(`[data-group=${name}] summary`).click();
const running = (page: Page) => page.locator('.detail h3', { hasText: 'Tasks' }).innerText();
const headline = (page: Page) => page.locator('.health-summary h1').innerText();
const waitUntilHealthy = (page: Page) => waitUntil('all is well', () => headline(page), (text) => text === 'Healthy', timeoutMs);

step('the access code signs in to a real cluster', async (page) => {
  await enterCode(page, opened?.code ?? '');
  await page.getByRole('link', { name: 'Nodes' }).click();
  await waitUntil('four nodes', () => page.locator('.node').count(), (n) => n === 4);
  await waitUntilHealthy(page);
  shifts = await watchShifts(page);
});

step('a service is deployed and responds on its port', async (page) => {
  await page.getByRole('button', { name: 'New service' }).click();
  await page.getByRole('textbox', { name: 'Image' }).fill('saludos:1');
  await page.getByRole('textbox', { name: 'Name' }).fill('<img onerror=alert(1)>');
  await page.getByRole('textbox', { name: 'Port' }).fill('3000');
  await page.getByRole('button', { name: 'Create <img' }).click();
  assert.match(await page.getByRole('alert').innerText(), /name/); // The daemon's error is rendered as text.
  await page.getByRole('textbox', { name: 'Name' }).fill('web');
  await page.getByRole('button', { name: 'Create web' }).click();
  await waitUntil('it runs', () => running(page), (text) => text === 'Tasks 1 of 1', timeoutMs);
  assert.match(lab(engineLab, 'exec', 'switch', 'curl', '-s', 'http://10.88.0.2:3000/'), /Saludos/);
  const link = page.locator('.meta a');
  const address = await waitUntil('a link that this computer reaches', () => link.getAttribute('href'), (found) => found?.startsWith('http://127.0.0.1:') ?? false);
  assert.match(await (await fetch(address ?? '')).text(), /Saludos/);
});

step('a scaled service has its tasks on the nodes', async (page) => {
  await act(page, 'Scale');
  await page.getByLabel('Replicas').fill('4');
  await page.getByRole('button', { name: 'Scale to 4' }).click();
  await waitUntil('four run', () => running(page), (text) => text === 'Tasks 4 of 4', timeoutMs);
  assert.equal(await page.locator('.node .card.is-run').count(), 4);
  await waitUntilHealthy(page);
  await assertStableLayout(shifts, { sum: 0, what: [] }, 'while a service is deployed');
});

step('viewers see the same cluster and cannot change it', async (page) => {
  const other = await page.context().newPage();
  await other.goto(opened?.viewers ?? '');
  await waitUntil('the same cards', () => other.locator('.node .card.is-run').count(), (n) => n === 4);
  await other.locator('.service', { hasText: 'web' }).click();
  await other.locator('.stats', { hasText: /\d [KM]B/ }).waitFor();
  assert.equal(await other.locator('.action-bar, .log, .settings, .tabs a, .command').count(), 0);
  const refused = await other.evaluate(async () => {
    const headers = { 'X-Panal-Session': sessionStorage.getItem('panal-session') ?? '' };
    const statusOf = async (method: string, path: string) => (await fetch(path, { method, headers })).status;
    return [await statusOf('GET', '/engine/services'), await statusOf('DELETE', '/engine/services/web'), await statusOf('GET', '/lab'), await statusOf('GET', '/engine/services/web/logs?stdout=1')];
  });
  assert.deepEqual(refused, [403, 403, 403, 403]);
  await other.close();
});

step('a task on another node has a terminal and logs', async (page) => {
  const task = page.locator('.task', { hasText: 'node4' }).first();
  await task.click();
  await page.locator('.about').getByRole('button', { name: /^Terminal/ }).click();
  const screen = page.locator('.xterm-rows');
  await waitUntil('a prompt', () => screen.innerText(), (text) => /[#$]/.test(text));
  await page.keyboard.type("echo $VERSION'<img src=x onerror=alert(1)>'\n");
  await waitUntil('it answers, as text', () => screen.innerText(), (text) => text.replaceAll('\u00a0', ' ').includes('\n1<img src=x onerror=alert(1)>'));
  await page.getByRole('button', { name: 'Close' }).click();
  await page.locator('.log', { hasText: 'saludos, version 1' }).waitFor();
});

step('a failed update pauses and is rolled back on a real cluster', async (page) => {
  await act(page, 'Update');
  await page.getByRole('textbox', { name: 'Image' }).fill('saludos:3');
  await page.getByRole('button', { name: 'Update to 3' }).click();
  await page.locator('.reason', { hasText: 'The update is paused' }).waitFor({ timeout: timeoutMs });
  await act(page, 'Roll back');
  await dialog(page).locator('.go').click();
  await waitUntil('four run again', () => running(page), (text) => text === 'Tasks 4 of 4', timeoutMs);
  await page.locator('.meta', { hasText: 'saludos:1' }).waitFor();
});

step('tasks are rescheduled when a node fails, and the node returns', async (page) => {
  const before = await shifts();
  const beside = await openBeside(page);
  const shiftsBeside = await watchShifts(beside);
  lab(engineLab, 'kill', 'node4');
  await page.locator('.notice', { hasText: 'node4 is down' }).waitFor({ timeout: timeoutMs });
  await waitUntil('four run elsewhere', () => page.locator('.node:not(.silent) .card.is-run').count(), (n) => n === 4, timeoutMs);
  await page.locator('.node.silent .card.is-gone').first().waitFor();
  lab(engineLab, 'start', 'node4');
  await page.locator('.node.silent').waitFor({ state: 'detached', timeout: timeoutMs });
  await assertStableLayout(shifts, before, 'while a node dies');
  await assertStableLayout(shiftsBeside, { sum: 0, what: [] }, 'in half a screen');
  await beside.close();
});

step('a drained node loses its tasks', async (page) => {
  await page.locator('.node .head', { hasText: 'node2' }).click();
  await act(page, 'Drain');
  await dialog(page).getByRole('button', { name: 'Drain' }).click();
  const tasks = page.locator('.node', { has: page.locator('b', { hasText: 'node2' }) }).locator('.card.is-run');
  await waitUntil('none runs there', () => tasks.count(), (n) => n === 0, timeoutMs);
  await act(page, 'Activate');
  await dialog(page).locator('.go').click();
  await page.locator('.action-bar').getByRole('button', { name: 'Drain' }).waitFor();
});

const inNode = (node: string, line: string) => lab(engineLab, 'exec', node, 'sh', '-c', line).trim();
const tasksNow = () => inNode('node1', "panal service ps notes --filter desired-state=running --format '{{.ID}}'").split('\n').sort();

step('a service is created with a volume, a limit and a constraint in a small window', async (page) => {
  await page.setViewportSize(halfScreen);
  const before = await shifts();
  await page.evaluate(() => { location.hash = '#/nodes'; });
  await page.getByRole('button', { name: 'New service' }).click();
  await page.getByRole('textbox', { name: 'Image' }).fill('saludos:1');
  await page.getByRole('textbox', { name: 'Name' }).fill('notes');
  await page.getByText('More settings').click();
  await openGroup(page, 'mounts');
  await page.getByRole('button', { name: 'Add a mount' }).click();
  await page.locator('[id="mounts.0.source"]').fill('notes');
  await page.locator('[id="mounts.0.target"]').fill('/notes');
  await openGroup(page, 'resources');
  await page.getByLabel('Memory limit').fill('64M');
  await openGroup(page, 'placement');
  await page.locator('#placement').fill('node.hostname==node3');
  await page.getByRole('button', { name: 'Create notes' }).click();
  await waitUntil('it runs', () => running(page), (text) => text === 'Tasks 1 of 1', timeoutMs);
  await page.locator('.task', { hasText: 'node3' }).waitFor();
  await assertStableLayout(shifts, before, 'while a service is deployed in half a screen');
  await page.setViewportSize(fullScreen);
  const id = inNode('node3', 'panal ps --quiet --filter name=notes');
  assert.equal(inNode('node3', `panal inspect --format '{{.HostConfig.Memory}} {{(index .Mounts 0).Name}}' ${id}`), `${64 * 2 ** 20} notes`);
});

step('a label change keeps the task, and a limit change replaces it', async (page) => {
  const before = tasksNow();
  await act(page, 'Edit');
  await openGroup(page, 'labels');
  await page.locator('#labels').fill('team=notes');
  await dialog(page).getByText('These changes apply without replacing tasks: Labels.').waitFor();
  await page.getByRole('button', { name: 'Save notes' }).click();
  await dialog(page).waitFor({ state: 'detached' });
  assert.equal(inNode('node1', "panal service inspect --format '{{.Spec.Labels}}' notes"), 'map[team:notes]');
  assert.deepEqual(tasksNow(), before);

  await act(page, 'Edit');
  await openGroup(page, 'resources');
  await page.getByLabel('Memory limit').fill('96M');
  await dialog(page).getByText('These changes replace the tasks: Resources. The only task will be replaced.').waitFor();
  await page.getByRole('button', { name: 'Save notes' }).click();
  await dialog(page).waitFor({ state: 'detached' });
  await waitUntil('another task', () => Promise.resolve(tasksNow()), (now) => now.length === 1 && now[0] !== before[0], timeoutMs);
  await waitUntil('it runs', () => running(page), (text) => text === 'Tasks 1 of 1', timeoutMs);
  const id = await waitUntil('its container', () => Promise.resolve(inNode('node3', 'panal ps --quiet --filter name=notes')), (ids) => /^\w+$/.test(ids), timeoutMs);
  assert.equal(inNode('node3', `panal inspect --format '{{.HostConfig.Memory}} {{(index .Mounts 0).Name}}' ${id}`), `${96 * 2 ** 20} notes`);
});

step('a restart replaces the task, and a removal stops it', async (page) => {
  const before = tasksNow();
  await act(page, 'Restart');
  await dialog(page).getByRole('button', { name: 'Restart' }).click();
  await waitUntil('another task', () => Promise.resolve(tasksNow()), (now) => now.length === 1 && now[0] !== before[0], timeoutMs);
  await act(page, 'Remove');
  await dialog(page).getByRole('button', { name: 'Remove service' }).click();
  await page.locator('.services').getByText('notes', { exact: true }).waitFor({ state: 'detached' });
  assert.doesNotMatch(inNode('node1', 'panal service ls'), /notes/);
});

interface Inspected {
  Spec: { Name: string; Labels: unknown; EndpointSpec: unknown; UpdateConfig?: unknown; TaskTemplate: { ContainerSpec: Record<string, unknown>; Resources: unknown; RestartPolicy: unknown; Placement: unknown; Networks: unknown } };
}
/** Returns the parts of a service's spec that the form writes. */
const editableSpecOf = (name: string): unknown => {
  const [{ Spec }] = JSON.parse(inNode('node1', `docker service inspect ${name}`)) as [Inspected];
  const { ContainerSpec, Resources, RestartPolicy, Placement, Networks } = Spec.TaskTemplate;
  const { Args, Env, Mounts, Secrets, Configs } = ContainerSpec;
  return { Args, Env, Mounts, Secrets, Configs, Resources, RestartPolicy, Placement, Networks, labels: Spec.Labels, ports: Spec.EndpointSpec, update: Spec.UpdateConfig };
};

/** Waits for the form to load, and expands all of its sections. */
async function openGroups(page: Page): Promise<void> {
  const groups = page.locator('.group summary');
  await groups.first().waitFor();
  for (const group of await groups.all()) await group.click();
}

step('the displayed command produces the same spec as the form', async (page) => {
  inNode('node1', "printf geheim | docker secret create key - && printf on=1 | docker config create conf - && docker network create --driver overlay inner");
  const shown = () => dialog(page).locator('.command code').innerText();
  /** Runs the displayed command for a second service named "typed". */
  const typed = (line: string) => inNode('node1', line.replaceAll('\n', ' ').replaceAll('panal service update', 'panal service update --detach').replace('create --name form', 'create --detach --name typed').replaceAll(/ form( &&|$)/g, ' typed$1'));
  const fill = (id: string, text: string) => page.locator(`[id="${id}"]`).fill(text);
  const choose = (id: string, label: string) => page.locator(`[id="${id}"]`).selectOption({ label });
  const add = (what: string) => page.getByRole('button', { name: `Add a ${what}` }).click();

  await page.evaluate(() => { location.hash = '#/nodes'; });
  await page.getByRole('button', { name: 'New service' }).click();
  await page.getByRole('textbox', { name: 'Image' }).fill('saludos:1');
  await page.getByRole('textbox', { name: 'Name' }).fill('form');
  await page.getByText('More settings').click();
  await openGroups(page);
  await fill('command', "sh -c 'echo \"$HOME\"; sleep 1000'");
  await add('port');
  await fill('ports.0.target', '3000');
  await add('port');
  await fill('ports.1.target', '53');
  await choose('ports.1.protocol', 'UDP');
  await choose('ports.1.mode', "the task's node");
  await fill('environment', `QUOTE=it's "so"\nSPACE=a b $HOME`);
  await add('mount');
  await fill('mounts.0.source', 'typed');
  await fill('mounts.0.target', '/a,b c');
  await page.getByLabel('Read-only').check();
  await page.getByLabel('inner').check();
  assert.equal(await page.getByLabel('ingress').count(), 0);
  await add('secret');
  await choose('secrets.0.id', 'key');
  await fill('secrets.0.target', 'key.txt');
  await add('config');
  await choose('configs.0.id', 'conf');
  await fill('resources.limitCpus', '0.5');
  await fill('resources.reserveMemory', '16M');
  await fill('placement', 'node.role!=manager');
  await fill('updates.delay', '1m30s');
  await choose('updates.order', 'start the new task first');
  await choose('restart.condition', 'on failure');
  await fill('restart.attempts', '3');
  await fill('labels', 'team=a & b');
  typed(await shown());
  await page.getByRole('button', { name: 'Create form' }).click();
  await dialog(page).waitFor({ state: 'detached' });
  assert.deepEqual(editableSpecOf('form'), editableSpecOf('typed'));

  await act(page, 'Edit');
  await openGroups(page);
  await page.getByRole('button', { name: 'Remove port 2' }).click();
  await fill('command', '');
  await fill('environment', 'SPACE=none');
  await fill('mounts.0.target', '/data');
  await page.getByLabel('inner').uncheck();
  await fill('secrets.0.target', '');
  await page.getByRole('button', { name: 'Remove config 1' }).click();
  await fill('resources.limitCpus', '');
  await fill('placement', 'node.platform.os==linux');
  await fill('updates.parallelism', '2');
  await fill('restart.attempts', '');
  await fill('labels', '');
  typed(await shown());
  await page.getByRole('button', { name: 'Save form' }).click();
  await dialog(page).waitFor({ state: 'detached' });
  assert.deepEqual(editableSpecOf('form'), editableSpecOf('typed'));
  inNode('node1', 'docker service rm form typed');
});

step('a job completes, and a global service runs on every node', async (page) => {
  await page.evaluate(() => { location.hash = '#/nodes'; });
  await page.getByRole('button', { name: 'New service' }).click();
  await page.getByRole('textbox', { name: 'Image' }).fill('saludos:1');
  await page.getByRole('textbox', { name: 'Name' }).fill('count');
  await page.getByLabel('Mode').selectOption({ label: 'replicated job' });
  await page.getByLabel('Completions').fill('3');
  await page.getByLabel('Max concurrent').fill('2');
  await page.getByText('More settings').click();
  await openGroup(page, 'command');
  await page.locator('#command').fill("sh -c 'echo counted'");
  await page.getByRole('button', { name: 'Create count' }).click();
  await waitUntil('three have ended', () => running(page), (text) => text === 'Tasks 3 of 3 completed', timeoutMs);
  inNode('node1', 'docker service rm count');

  await page.evaluate(() => { location.hash = '#/nodes'; });
  await page.getByRole('button', { name: 'New service' }).click();
  await page.getByRole('textbox', { name: 'Image' }).fill('saludos:1');
  await page.getByRole('textbox', { name: 'Name' }).fill('each');
  await page.getByLabel('Mode').selectOption({ label: 'global (one per node)' });
  await page.getByRole('button', { name: 'Create each' }).click();
  await waitUntil('one on each', () => page.locator('.detail .task').count(), (n) => n === 4, timeoutMs);
  inNode('node1', 'docker service rm each');
});

step('a node keeps its labels through promotion and demotion', async (page) => {
  await page.locator('.node .head', { hasText: 'node4' }).click();
  await act(page, 'Labels');
  await page.getByLabel('Labels, one per line').fill('disk=ssd');
  await dialog(page).locator('.go').click();
  await page.locator('.detail .pairs', { hasText: 'disk=ssd' }).waitFor();
  await act(page, 'Promote');
  await dialog(page).locator('.go').click();
  await page.locator('.node .head', { hasText: 'node4' }).getByText('manager').waitFor({ timeout: timeoutMs });
  await act(page, 'Demote');
  await dialog(page).locator('.go').click();
  await page.locator('.node .head', { hasText: 'node4' }).getByText('worker').waitFor({ timeout: timeoutMs });
  await act(page, 'Pause');
  await dialog(page).locator('.go').click();
  await page.locator('.node .head', { hasText: 'node4' }).getByText('paused').waitFor();
  assert.match(inNode('node1', "panal node inspect --format '{{.Spec.Availability}} {{.Spec.Labels}}' node4"), /pause map\[disk:ssd\]/);
  await act(page, 'Activate');
  await dialog(page).locator('.go').click();
  await page.locator('.action-bar').getByRole('button', { name: 'Pause' }).waitFor();
});

step('images are listed with their nodes, and so are networks', async (page) => {
  await goTo(page, '#/storage/images');
  const nodes = page.locator('tr', { hasText: 'saludos:1' }).locator('td[data-head=Nodes]');
  await waitUntil('who has it', () => nodes.allInnerTexts(), (all) => /every node|node1.*node2.*node3.*node4/s.test(all.sort().join(' ')));
  await goTo(page, '#/settings/networks');
  await page.locator('tr', { hasText: 'ingress' }).first().waitFor();
});

step('a real cluster volume is created, replicated and removed', async (page) => {
  await page.getByRole('link', { name: 'Storage' }).click();
  await page.getByRole('button', { name: 'New volume' }).click();
  await page.getByRole('textbox', { name: 'Name' }).fill('ledger');
  await page.getByRole('textbox', { name: 'Driver', exact: true }).fill('panal');
  await page.getByRole('button', { name: 'Create ledger' }).click();
  const row = page.locator('.page section', { hasText: 'Cluster volumes' }).locator('tr:not(.asked)', { hasText: 'ledger' });
  await waitUntil('it has a replica', () => row.innerText(), (text) => /Healthy.*node1\s+node\d \d+ s behind/s.test(text), timeoutMs);
  await row.getByRole('button').click();
  await page.locator('.confirm-form .go').click();
  await row.waitFor({ state: 'detached' });
});

step('an image is removed from the connected node, and unused ones are pruned', async (page) => {
  const names = () => inNode('node1', "docker images --format '{{.Repository}}:{{.Tag}}'").split('\n').sort();
  inNode('node1', 'docker commit $(docker create saludos:1) spare:1 && docker tag spare:1 spare:2');
  await page.getByRole('link', { name: 'Images' }).click();
  await page.getByRole('button', { name: 'Pull an image' }).click();
  await page.locator('.confirm-form input').fill('127.0.0.1:1/spare'); // No registry listens there.
  await page.locator('.confirm-form .go').click();
  await page.locator('.pulls').getByRole('alert').getByText(/refused/).waitFor();
  await page.getByRole('button', { name: 'Remove spare:1' }).click();
  await page.getByText('panal rmi spare:1 spare:2').waitFor();
  await page.locator('.confirm-form .go').click();
  await page.locator('.confirm-form').waitFor({ state: 'detached' });
  assert.ok(!names().join().includes('spare'));
  await page.getByRole('button', { name: 'Remove unused' }).click();
  await page.locator('.confirm-form', { hasText: 'saludos:2' }).getByText(/^This frees at least \d/).waitFor();
  await page.locator('.confirm-form .go').click();
  await page.getByRole('status').getByText(/freed/).waitFor();
  assert.deepEqual(names().filter((name) => name !== 'saludos:3'), ['saludos:1']); // The failed task's container still uses saludos:3.
});
