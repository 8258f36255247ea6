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

const row = (page: Page, name: string) => page.locator('.page section', { hasText: 'Cluster volumes' }).locator('tr:not(.asked)', { hasText: name });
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

function withBackups() {
  const world = homeCluster(true, true);
  world.resources.backups.status.Target = 'sftp:me@nas.local:/backups';
  world.resources.backups.list = [1, 2, 3].map((day) => ({ ID: `0000000${day}`, Time: Date.UTC(2026, 2, day, 3) * 1e6, Complete: true, Foreign: day === 3 }));
  return world;
}

clusterTest('an admin starts a backup, and restores a volume from a chosen date', { hash: '#/storage/backups', world: withBackups, timezoneId: 'UTC', allowedErrors: /409.*restore-volume/ }, async (page) => {
  const section = page.locator('.backups');
  const click = (name: string) => section.getByRole('button', { name }).click();
  await click('Back up now');
  await click('Start the backup');
  await section.getByText('is complete, with 123 MB').waitFor();

  await click('Restore a volume');
  const [date, item] = [section.locator('select').first(), section.locator('select').last()];
  await item.selectOption('item2');
  assert.equal(await date.inputValue(), '00000002', "the default is not another swarm's backup");
  assert.equal(await item.locator('option').count(), 3, 'an image is no volume');
  assert.match(await section.innerText(), /replaced with those of Feb 1, 2026.*kept in a new volume.*last good copy/s);
  await click('Restore datos');
  assert.equal(await section.getByRole('alert').innerText(), 'the node is down');

  await date.selectOption('00000001');
  await item.selectOption('item1');
  await section.getByText('panal backup restore --volume item1 --at 00000001').waitFor();
  await click('Restore datos');
  await section.getByText(/datos on oficina has the data of Mar 1, 2026.*kept as datos-before-restore-1/).waitFor();
});
