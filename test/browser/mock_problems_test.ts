// Tests how the web UI shows the daemon's list of problems, against the mock.
import assert from 'node:assert/strict';
import { homeCluster } from '../../ui/mock/fixtures';
import { waitUntil } from './browser';
import { clusterTest } from './mock';

const since = Date.now() / 1000 - 7200;
const backup = {
  check: 'volumes', kind: 'volume-backup', object: 'volume/db', node: 'nas', since, run_on: 'nas',
  message: 'Volume db has no backup: <b>/mnt/nas</b> does not exist.', fix: 'Create the directory.', commands: ['mkdir -p /mnt/nas'],
};
const roaming = {
  check: 'published-ports', kind: 'roaming-ports', object: 'node/x', node: 'laptop-ana', since, hint: true,
  message: 'The node laptop-ana may roam.', fix: 'Close its ports.', commands: ['panal node update --label-add panal.publish=no x'],
};

clusterTest('a problem that only the daemon knows is shown with its fix, and a hint is not counted', {}, async (page, world) => {
  const headline = () => page.locator('.health-summary h1').innerText();
  world.setProblems([backup, roaming]);
  await page.locator('.notice', { hasText: backup.message }).click();
  assert.equal(await headline(), '1 problem');
  const [first = '', second = ''] = await page.locator('.problems .reason').allInnerTexts();
  assert.match(first, /^Volume db for 2 h\s+.*does not exist\.\s+Create the directory\.\s+Run on nas:\s+mkdir -p \/mnt\/nas/);
  assert.match(second, /^Node laptop-ana hint\s.*Run on a manager:/s);

  world.setProblems([roaming]);
  await waitUntil('all is well again', headline, (text) => text === 'Healthy');
});

clusterTest('the commands for a lost node state their condition', {}, async (page, world) => {
  world.setProblems([{ ...backup, fix: 'Start it with `wake nas`.', remedy: 'start-node', commands: ['panal node rm --force nas'] }]);
  await page.locator('.notice', { hasText: backup.message }).click();
  assert.match(await page.locator('.problems .reason').innerText(), /Start it with wake nas\.\s+The commands apply only if nas will not return\./);
});

clusterTest('a problem that has a live notice is counted once', { world: () => homeCluster(false, true) }, async (page, world) => {
  world.setProblems([
    { check: 'node-down', kind: 'node-down', object: 'node/x', node: 'pi-cocina', since },
    { check: 'service', kind: 'service-tasks', object: 'service/informes', service: 'informes', since },
    backup,
  ]);
  await page.locator('.notice', { hasText: 'Volume db' }).waitFor();
  assert.equal(await page.locator('.health-summary h1').innerText(), '3 problems');
});

const closedPort = { Type: 'service', ID: 's-redis', Name: 'redis', State: 'failing', Reason: 'port-closed', Message: 'nothing listens on port 80; the task listens on 3000', Working: 0, Desired: 1 } as const;
const crashLoop = {
  Type: 'container', ID: 'c1', Name: 'blog-web-1', Image: 'alpine', Group: 'blog', State: 'failing', Reason: 'crash-loop', Message: '<b>it</b> keeps exiting', Working: 0, Desired: 1, NodeID: 'n-nas', Node: 'nas',
} as const;

clusterTest('the verdicts decide the summary, and containers appear on their node and in their project', { world: () => Object.assign(homeCluster(true, true), { verdicts: [closedPort, crashLoop] }) }, async (page) => {
  assert.equal(await page.locator('.health-summary h1').innerText(), '2 workloads are down');
  const node = page.locator('.node', { has: page.locator('b', { hasText: 'nas' }) });
  assert.match(await node.locator('.usage').innerText(), /CPU\s+12 %\s+Memory\s+25 %\s+Disk\s+70 %/);
  await page.locator('.notice', { hasText: 'redis is down' }).click();
  await page.locator('.verdict', { hasText: closedPort.Message }).waitFor();
  await node.locator('.card.is-fail', { hasText: 'crash loop' }).click();
  await page.locator('.action-bar').getByRole('button', { name: 'Restart' }).click();
  await page.locator('.action-dialog').getByText('panal restart --node nas blog-web-1').waitFor();
  await page.getByRole('link', { name: 'Projects' }).click();
  await page.getByRole('link', { name: 'blog', exact: true }).click();
  await page.locator('tr', { hasText: 'blog-web-1' }).getByText(crashLoop.Message).waitFor();
});

clusterTest('the summary is not healthy without a current status, and a service has its verdict without one', { allowedErrors: /status of (403|503)/ }, async (page, world) => {
  const headline = page.locator('.health-summary h1');
  world.statusCode = 503;
  await headline.getByText('Status unknown').waitFor();
  Object.assign(world, { statusCode: 403, verdicts: [closedPort] });
  await page.locator('.services').getByText('redis').click();
  await page.locator('.verdict', { hasText: closedPort.Message }).waitFor();
});

clusterTest('the summary has the age and the result of the last backup', {}, async (page, world) => {
  world.setBackup({ time: since, result: 'complete' });
  assert.match(await page.locator('.notice', { hasText: 'Last backup' }).innerText(), /Last backup 2 h ago\s+It is complete\./);
});
