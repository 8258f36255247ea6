// Tests the node actions against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { homeCluster } from '../../ui/mock/fixtures';
import { waitUntil } from './browser';
import { clusterTest } from './mock';

const open = (page: Page, node: string) => page.locator('.node .head', { hasText: node }).click();
const button = (page: Page, name: string) => page.locator('.action-bar').getByRole('button', { name, exact: true });
const dialog = (page: Page) => page.locator('.action-dialog');
const command = (page: Page) => dialog(page).locator('.command code').innerText();
const submit = (page: Page) => dialog(page).locator('.go').click();

clusterTest('a paused node keeps its tasks and gets no new ones', {}, async (page, world) => {
  await open(page, 'nas');
  const before = await page.locator('.node', { hasText: 'nas' }).locator('.card').count();
  await button(page, 'Pause').click();
  await dialog(page).getByText(`${before} tasks keep running on this node.`).waitFor();
  assert.equal(await command(page), 'panal node update --availability pause nas');
  assert.equal(await page.locator('.card.affected').count(), 0);
  await submit(page);
  await page.locator('.node .head', { hasText: 'nas' }).getByText('paused').waitFor();
  for (const name of ['a', 'b', 'c', 'd', 'e']) world.create({ name, mode: 'replicated', wanted: 2, image: 'nginx' });
  await waitUntil('all run elsewhere', () => page.locator('.card.is-run', { hasText: /^e/ }).count(), (n) => n === 2);
  assert.equal(await page.locator('.node', { hasText: 'nas' }).locator('.card').count(), before);
  await button(page, 'Drain').waitFor();
  await button(page, 'Activate').click();
  await submit(page);
  await button(page, 'Pause').waitFor();
});

clusterTest('promotion and demotion preview the fault tolerance', { allowedErrors: /status of 400/ }, async (page, world) => {
  await open(page, 'nas');
  await button(page, 'Promote').click();
  await dialog(page).getByText('The swarm will have 4 managers and need 3 for a quorum, so it tolerates 1 failure. An even number of managers adds no fault tolerance').waitFor();
  assert.equal(await command(page), 'panal node promote nas');
  await submit(page);
  await page.locator('.node .head', { hasText: 'nas' }).getByText('manager').waitFor();
  await button(page, 'Demote').click();
  await dialog(page).getByText('The swarm will have 3 managers and need 2 for a quorum').waitFor();
  await submit(page);
  await page.locator('.node .head', { hasText: 'nas' }).getByText('worker').waitFor();

  for (const node of ['oficina', 'laptop-luis']) world.power(world.nodes.get(`n-${node}`) ?? assert.fail(), false);
  await page.locator('.node.silent').nth(1).waitFor();
  await open(page, 'laptop-ana');
  await button(page, 'Demote').click();
  await dialog(page).getByText('Too few other managers are reachable').waitFor();
  await dialog(page).getByText('The web UI is connected to this node').waitFor();
  await submit(page);
  assert.match(await page.getByRole('alert').innerText(), /this would result in a loss of quorum/);
  await page.keyboard.press('Escape');
  await open(page, 'oficina');
  assert.equal(await button(page, 'Remove').isDisabled(), true, 'a manager is demoted first');
});

clusterTest('a label change unblocks a pending task or evicts a running one', { world: () => homeCluster(false, true) }, async (page, world) => {
  await open(page, 'oficina');
  await button(page, 'Labels').click();
  await page.getByLabel('Labels, one per line').fill('disk=ssd');
  await dialog(page).getByText('informes has a pending task that may then start on this node.').waitFor();
  assert.equal(await command(page), 'panal node update --label-add disk=ssd oficina');
  const oficina = world.nodes.get('n-oficina') ?? assert.fail();
  oficina.labels = { sala: '2' }; // a concurrent change
  await submit(page);
  await page.locator('.pending-tasks .card').waitFor({ state: 'detached' });
  await page.locator('.node', { hasText: 'oficina' }).locator('.card.is-run', { hasText: 'informes' }).waitFor();
  assert.deepEqual(oficina.labels, { sala: '2', disk: 'ssd' });

  await button(page, 'Labels').click();
  await page.getByLabel('Labels, one per line').fill('sala=2');
  await dialog(page).getByText('1 task will move, because its placement constraints will no longer match this node.').waitFor();
  assert.deepEqual(await page.locator('.card.affected .name').allInnerTexts(), ['informes\n.2']);
  await page.getByLabel('Labels, one per line').fill('sala 2');
  await page.locator('#labels-fault', { hasText: '"sala 2" is not in the form KEY=value.' }).waitFor();
});

clusterTest('the node panel shows usage, task logs and how to add a node', {}, async (page) => {
  await page.locator('.node .head', { hasText: 'oficina' }).click();
  await page.locator('.host-usage').getByText('140 GB of 200 GB').waitFor();
  await page.locator('.task', { hasText: 'tienda.5' }).click();
  await page.getByRole('button', { name: 'Logs of tienda.5' }).click();
  const lines = page.locator('ol.log li');
  await lines.first().waitFor();
  assert.deepEqual([...new Set(await lines.locator('.cut').allInnerTexts())], ['tienda.5']);

  await page.getByRole('button', { name: 'Add a node' }).click();
  await page.locator('.detail').getByText('panal swarm join-token worker').waitFor();
});
