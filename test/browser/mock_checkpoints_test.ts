// Tests the checkpoints in plans, in Revisions and in Storage against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { homeCluster, withProjects } from '../../ui/mock/fixtures';
import { summaryOf } from '../../ui/mock/projects';
import type { World } from '../../ui/mock/world';
import type { Edit, EditResult } from '../../ui/src/projects/project_api';
import { goTo, waitUntil } from './browser';
import { clusterTest } from './mock';

const world = () => withProjects(homeCluster(true, true), 2);
const question = 'The data returns to its state of 2 hours ago.';

/** Gives immich a home that plans with `plan`. Returns a list that receives the requests to deploy. */
async function addHome(page: Page, cluster: World, plan: (edit: Edit) => EditResult): Promise<Edit[]> {
  const deployed: Edit[] = [];
  const deploy = (edit: Edit) => {
    deployed.push(edit);
    return { Deployment: 'd4' };
  };
  const routes: Record<string, (edit: Edit) => EditResult> = { diff: () => ({}), preview: plan, deploy };
  for (const [action, respond] of Object.entries(routes)) {
    await page.route(`**/immich/${action}`, (route) => route.fulfill({ body: `${JSON.stringify({ Result: respond(route.request().postDataJSON() as Edit) })}\n` }));
  }
  await page.route('**/projects/summary?*', (route) => route.fulfill({ json: { Projects: [{ ...summaryOf(cluster, 'immich').Projects[0], Kind: 'project', NodeID: 'n-nas', Node: 'nas' }] } }));
  await page.route('**/immich/revisions', (route) => route.fulfill({ json: { Revisions: [1, 2, 3].map((n) => ({ Number: n, Time: new Date().toISOString(), Services: 1 })) } }));
  await page.route('**/immich/rollback?*', (route) => route.fulfill({ json: { ID: 'd4' } }));
  return deployed;
}

const planRollback = (withData: number) => ({ To, Data }: Edit): EditResult => ({
  Plan: [], CanReturnData: To === withData, ...(Data && { DataChanges: [{ Action: 'return', Source: 'immich_db', Size: 537e6, Detail: '' }], Questions: [question] }),
});

clusterTest('a rollback returns the data only where the home offers it, and only if asked', { world }, async (page, cluster) => {
  const deployed = await addHome(page, cluster, planRollback(2));
  await goTo(page, '#/projects/immich/revisions');
  for (const n of [1, 2]) {
    await page.getByRole('button', { name: new RegExp(`^Revision ${n}`) }).click();
    await page.getByRole('button', { name: `Roll back to revision ${n}` }).click();
    await page.getByText('No changes.').waitFor();
    await page.getByText('Volumes keep their current data').waitFor();
    assert.equal(await page.getByRole('checkbox').count(), n - 1);
  }
  await page.getByRole('checkbox', { name: 'Also return the data of revision 2' }).check();
  await page.getByText(question).waitFor();
  const text = await page.locator('.confirm-form').innerText();
  assert.match(text, /Data that will return\s+immich_db 537 MB[^]*panal stack rollback --data immich 2/);
  assert.doesNotMatch(text, /No changes|keep their current data/);
  await page.getByRole('button', { name: 'Roll back with the data' }).click();
  await page.getByRole('heading', { name: 'Rolled back' }).waitFor();
  assert.deepEqual(deployed, [{ To: 2, Data: true, Accepted: [question] }]);
});

clusterTest('the current revision returns to its earlier data', { world }, async (page, cluster) => {
  const deployed = await addHome(page, cluster, planRollback(3));
  await goTo(page, '#/projects/immich/revisions');
  await page.getByRole('button', { name: /^Revision 3/ }).click();
  await page.getByRole('button', { name: 'Return to the earlier data of revision 3' }).click();
  await page.getByText(question).waitFor();
  await page.getByRole('button', { name: 'Roll back with the data' }).click();
  await page.getByRole('heading', { name: 'Rolled back' }).waitFor();
  assert.deepEqual(deployed, [{ To: 3, Data: true, Accepted: [question] }]);
});

clusterTest('a deployment shows its checkpoint and the progress of the copy, and skips it only once', { world }, async (page, cluster) => {
  const deployed = await addHome(page, cluster, ({ NoCheckpoint }) => ({
    Plan: [{ act: 'recreate', kind: 'container', name: 'immich_web' }],
    DataChanges: NoCheckpoint ? [] : [{ Action: 'copy', Source: 'immich_db', Size: 537e6, Detail: '' }, { Action: 'leave-out', Source: '/srv/immich/library', Size: 1e9, Detail: 'it is too large' }],
  }));
  let deployment: object = { Result: 'open', Progress: { immich_web: 'copying its data: 200MB of 537MB' } };
  await page.route('**/deployments/d4', (route) => route.fulfill({ json: deployment }));
  await goTo(page, '#/projects/immich/source');
  await page.getByText('it is too large').waitFor();
  assert.match(await page.locator('.beside').innerText(), /copied to a checkpoint\s+immich_db 537 MB\s+Left out of the checkpoint\s+\S+library at least 1(\.0)? GB/);
  await page.getByRole('button', { name: 'Deploy immich' }).click();
  await page.getByText('200MB of 537MB').waitFor();
  deployment = { Result: 'restored', HasReturnedData: true };
  await page.getByText('Data has returned to its checkpoint').waitFor();
  const skip = page.getByRole('checkbox', { name: 'Deploy without a checkpoint' });
  await skip.check();
  await page.getByText('it is too large').waitFor({ state: 'detached' });
  deployment = { Result: 'restored' };
  await page.getByRole('button', { name: 'Deploy immich' }).click();
  await page.getByText('The data keeps what the failed deployment has written').waitFor();
  await waitUntil('the next deployment takes a checkpoint', () => skip.isChecked(), (isChecked) => !isChecked);
  assert.deepEqual(deployed.map(({ NoCheckpoint }) => NoCheckpoint), [undefined, true]);
});

clusterTest('Storage removes data that was set aside after a confirmation', { hash: '#/storage/checkpoints', world }, async (page, cluster) => {
  const [kept, aside] = cluster.dataSets;
  await page.getByRole('row', { name: /Set aside/ }).getByRole('button', { name: /^Remove/ }).click();
  await page.getByText('It may have the only copy of some writes').waitFor();
  assert.equal(cluster.dataSets.length, 2);
  for (const node of cluster.nodes.values()) if (node.name === 'pi-cocina') cluster.power(node, false);
  await page.getByRole('button', { name: `Remove ${aside?.ID}`, exact: true }).click();
  await page.getByRole('row', { name: /Set aside/ }).waitFor({ state: 'detached' });
  assert.deepEqual(cluster.dataSets, [kept]);
  await page.getByText('node pi-cocina has not listed its data').waitFor();
});
