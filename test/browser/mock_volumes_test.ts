// Tests the table of cluster volumes against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { homeCluster } from '../../ui/mock/fixtures';
import type { ClusterVolume } from '../../ui/src/resources/cluster_volumes';
import { clusterTest } from './mock';

const volume = (Name: string, status: Partial<ClusterVolume['Status']>): ClusterVolume => ({
  Name, Status: { State: 'healthy', Message: '', Primary: 'oficina', SizeBytes: 41_000_000, Replicas: [], Diverged: [], Services: [], Warnings: [], ...status },
});

function withVolumes() {
  const world = homeCluster(true, true);
  world.resources.clusterVolumes = [
    volume('shop_db', { Replicas: [{ Node: 'laptop-ana', State: 'current', LagSeconds: 12 }], Services: ['postgres'] }),
    volume('spare', { State: 'unused', Primary: '' }),
  ];
  return world;
}

const row = (page: Page, name: string) => page.locator('.resources section', { hasText: 'Cluster volumes' }).locator('tr:not(.asked)', { hasText: name });
const cell = (page: Page, name: string, heading: string) => row(page, name).locator(`td[data-head="${heading}"]`);

clusterTest('a cluster volume shows its primary, replicas and lag, and follows their changes', { hash: '#/stock', world: withVolumes }, async (page, world) => {
  assert.equal(await cell(page, 'shop_db', 'Primary').innerText(), 'oficina');
  assert.equal(await cell(page, 'shop_db', 'Replicas').innerText(), 'laptop-ana 12 s behind');
  assert.equal(await cell(page, 'shop_db', 'Size').innerText(), '41 MB');
  assert.equal(await row(page, 'shop_db').locator('.bad').count(), 0);

  world.resources.clusterVolumes[0] = volume('shop_db', {
    State: 'degraded', Message: '<b>not markup</b>', Primary: 'laptop-ana',
    Replicas: [{ Node: 'oficina', State: 'down', LagSeconds: 600 }], Diverged: [{ Node: 'oficina', Volume: 'shop_db-diverged' }],
  });
  await cell(page, 'shop_db', 'Replicas').getByText('down, 10 min behind').waitFor({ timeout: 30_000 });
  assert.match(await cell(page, 'shop_db', 'State').innerText(), /^Degraded\n<b>not markup<\/b>\nThe local volume shop_db-diverged on oficina/);
});

clusterTest('only an unused cluster volume can be removed', { hash: '#/stock', world: withVolumes }, async (page) => {
  assert.equal(await row(page, 'shop_db').getByRole('button').getAttribute('title'), 'In use by postgres');
  await row(page, 'spare').getByRole('button').click();
  await page.getByText('permanently deleted on all nodes').waitFor();
  await page.locator('.confirm-form .go').click();
  await row(page, 'spare').waitFor({ state: 'detached' });
});
