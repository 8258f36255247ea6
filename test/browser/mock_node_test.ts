// What one may do with a node, against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { household } from '../../ui/mock/fixtures';
import { soon } from './browser';
import { inCluster } from './mock';

const open = (page: Page, node: string) => page.locator('.node .head', { hasText: node }).click();
const button = (page: Page, name: string) => page.locator('.acts').getByRole('button', { name, exact: true });
const question = (page: Page) => page.locator('.ask');
const command = (page: Page) => question(page).locator('.command code').innerText();
const go = (page: Page) => question(page).locator('.go').click();

inCluster('a paused node keeps its tasks and gets no new ones', {}, async (page, world) => {
  await open(page, 'nas');
  const before = await page.locator('.node', { hasText: 'nas' }).locator('.card').count();
  await button(page, 'Pause').click();
  await question(page).getByText(`${before} tasks keep running on this node.`).waitFor();
  assert.equal(await command(page), 'docker node update --availability pause nas');
  assert.equal(await page.locator('.card.touched').count(), 0);
  await go(page);
  await page.locator('.node .head', { hasText: 'nas' }).getByText('paused').waitFor();
  for (const name of ['a', 'b', 'c', 'd', 'e']) world.create({ name, mode: 'replicated', wanted: 2, image: 'nginx' });
  await soon('all run elsewhere', () => page.locator('.card.is-run', { hasText: /^e/ }).count(), (n) => n === 2);
  assert.equal(await page.locator('.node', { hasText: 'nas' }).locator('.card').count(), before);
  await button(page, 'Drain').waitFor();
  await button(page, 'Activate').click();
  await go(page);
  await button(page, 'Pause').waitFor();
});

inCluster('promoting and demoting say what the cluster can bear', { mayComplain: /status of 400/ }, async (page, world) => {
  await open(page, 'nas');
  await button(page, 'Promote').click();
  await question(page).getByText('The swarm will have 4 managers and need 3 for a quorum, so it tolerates 1 failure. An even number of managers adds no fault tolerance').waitFor();
  assert.equal(await command(page), 'docker node promote nas');
  await go(page);
  await page.locator('.node .head', { hasText: 'nas' }).getByText('manager').waitFor();
  await button(page, 'Demote').click();
  await question(page).getByText('The swarm will have 3 managers and need 2 for a quorum').waitFor();
  await go(page);
  await page.locator('.node .head', { hasText: 'nas' }).getByText('worker').waitFor();

  for (const node of ['oficina', 'laptop-luis']) world.power(world.nodes.get(`n-${node}`) ?? assert.fail(), false);
  await page.locator('.node.silent').nth(1).waitFor();
  await open(page, 'laptop-ana');
  await button(page, 'Demote').click();
  await question(page).getByText('Too few other managers are reachable').waitFor();
  await question(page).getByText('The web UI is connected to this node').waitFor();
  await go(page);
  assert.match(await page.getByRole('alert').innerText(), /this would result in a loss of quorum/);
  await page.keyboard.press('Escape');
  await open(page, 'oficina');
  assert.equal(await button(page, 'Remove').isDisabled(), true, 'a manager is demoted first');
});

inCluster('a label gives a waiting task its place, and takes it away again', { world: () => household(false, true) }, async (page, world) => {
  await open(page, 'oficina');
  await button(page, 'Labels').click();
  await page.getByLabel('Labels, one per line').fill('disk=ssd');
  await question(page).getByText('informes has a pending task that may then start on this node.').waitFor();
  assert.equal(await command(page), 'docker node update --label-add disk=ssd oficina');
  const oficina = world.nodes.get('n-oficina') ?? assert.fail();
  oficina.labels = { sala: '2' }; // somebody else, meanwhile
  await go(page);
  await page.locator('.homeless .card').waitFor({ state: 'detached' });
  await page.locator('.node', { hasText: 'oficina' }).locator('.card.is-run', { hasText: 'informes' }).waitFor();
  assert.deepEqual(oficina.labels, { sala: '2', disk: 'ssd' });

  await button(page, 'Labels').click();
  await page.getByLabel('Labels, one per line').fill('sala=2');
  await question(page).getByText('1 task will move, because its placement constraints will no longer match this node.').waitFor();
  assert.deepEqual(await page.locator('.card.touched .name').allInnerTexts(), ['informes\n.2']);
  await page.getByLabel('Labels, one per line').fill('sala 2');
  await page.locator('#labels-fault', { hasText: '"sala 2" is not in the form KEY=value.' }).waitFor();
});

inCluster('a node says what its tasks use, one of them what it has said, and how another node joins', {}, async (page) => {
  await page.locator('.node .head', { hasText: 'oficina' }).click();
  await page.locator('.detail .figures', { hasText: 'CPU' }).getByText('%').waitFor();
  await page.locator('.task', { hasText: 'tienda.5' }).click();
  await page.getByRole('button', { name: 'Logs of tienda.5' }).click();
  const lines = page.locator('ol.log li');
  await lines.first().waitFor();
  assert.deepEqual([...new Set(await lines.locator('.cut').allInnerTexts())], ['tienda.5']);

  await page.getByRole('button', { name: 'Add a node' }).click();
  await page.locator('.detail').getByText('docker swarm join-token worker').waitFor();
});
