// Tests the projects, the search and the addresses of pages against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { homeCluster, withProjects } from '../../ui/mock/fixtures';
import type { World } from '../../ui/mock/world';
import { editor, editorText, fillEditor, goTo, waitUntil } from './browser';
import { clusterTest } from './mock';

const file = `services:
  web:
    image: saludos:\${TAG:-1}
    replicas: 2
  cola:
    image: redis:7.2
`;
const beside = (page: Page) => page.locator('.beside');
const deploy = (page: Page) => beside(page).locator('.go');
const namesIn = (world: World) => [...world.services.values()].flatMap((service) => (service.stack ? service.name : [])).sort();
const result = (Result: object) => ({ body: `${JSON.stringify({ Result })}\n` });

async function startStack(page: Page, text: string): Promise<void> {
  await page.getByRole('textbox', { name: 'Name' }).fill('tienda');
  await page.getByLabel('Runs on').selectOption('swarm');
  await fillEditor(page, text);
}

function withStack(mode: 'global' | 'replicated' = 'replicated'): World {
  const world = homeCluster(true, true);
  world.create({ name: 'tienda_web', stack: 'tienda', mode, image: 'saludos:1', wanted: 1 });
  return world;
}

clusterTest('a typo in a pasted file is marked, corrected and deployed', { hash: '#/new' }, async (page, world) => {
  await startStack(page, file.replace('image: redis', 'imagee: redis'));
  const problem = beside(page).getByRole('alert');
  assert.match(await problem.innerText(), /compose.yaml, line 6, column 5\s+.*did you mean "image"/);
  assert.ok(await deploy(page).isDisabled());
  assert.match(await page.locator('.at-fault').innerText(), /imagee/);
  await problem.getByRole('button').click();
  await page.locator('.cm-focused').waitFor();
  for (let i = 0; i < 'imagee'.length; i += 1) await page.keyboard.press('Delete');
  await page.keyboard.type('image');
  assert.equal(await editorText(page), file);
  await page.getByRole('heading', { name: 'Will be created' }).waitFor();
  assert.match(await beside(page).innerText(), /web service saludos:1/);
  await page.getByText('panal deploy --swarm -p tienda').waitFor();
  await deploy(page).click();
  await page.getByRole('heading', { name: 'Deployed' }).waitFor();
  await page.getByText('swarm, 2 of 2').waitFor();
  assert.deepEqual(namesIn(world), ['tienda_cola', 'tienda_web']);
});

clusterTest('a changed file shows its plan, with the services that it removes', { hash: '#/new' }, async (page, world) => {
  await startStack(page, file);
  await deploy(page).click();
  await page.getByRole('link', { name: 'Source' }).click();
  await fillEditor(page, file.replace(/ {2}cola:[^]*/, ''));
  await page.getByRole('textbox', { name: 'TAG' }).fill('2');
  await beside(page).getByText('saludos:1 → saludos:2').waitFor();
  assert.match(await beside(page).innerText(), /Will be removed\s+cola service/);
  await page.getByText('TAG=2 panal deploy --swarm -p tienda').waitFor();
  assert.deepEqual(namesIn(world), ['tienda_cola', 'tienda_web']);
  await deploy(page).click();
  await waitUntil('one is left', () => Promise.resolve(namesIn(world)), (all) => all.join() === 'tienda_web');
});

clusterTest('a stack is removed, and a new project cannot take the name of one', { hash: '#/new', world: withStack }, async (page, world) => {
  await startStack(page, file);
  assert.ok(await deploy(page).isDisabled());
  await page.getByRole('link', { name: 'A project of this name exists.' }).click();
  await page.getByRole('button', { name: 'Remove', exact: true }).click();
  await page.locator('.confirm-form', { hasText: 'tienda_web' }).getByText('Volumes and their data are kept').waitFor();
  await page.getByRole('button', { name: 'Remove tienda' }).click();
  await page.getByText('No projects yet.').waitFor();
  assert.deepEqual(namesIn(world), []);
});

clusterTest('chosen and dropped files become the files of a project', { hash: '#/new' }, async (page) => {
  const drop = async (name: string, text: string) => {
    const dataTransfer = await page.evaluateHandle(([fileName = '', content = '']) => {
      const data = new DataTransfer();
      data.items.add(new File([content], fileName));
      return data;
    }, [name, text]);
    await page.locator('.cm-content').dispatchEvent('drop', { dataTransfer });
  };
  await page.locator('.editor-tools input').setInputFiles({ name: 'blog.yaml', mimeType: 'text/yaml', buffer: Buffer.from(file) });
  await waitUntil('its name', () => page.getByRole('textbox', { name: 'Name' }).inputValue(), (name) => name === 'blog');
  await page.getByText('panal deploy -p blog').waitFor();
  await drop('docker-compose.yml', `${file}    env_file: app.env\n`);
  await page.getByText('env file app.env not found').waitFor();
  assert.ok(await deploy(page).isDisabled());
  await drop('app.env', 'A=1\n');
  await waitUntil('it may go', () => deploy(page).isEnabled(), (may) => may);
  await page.getByRole('button', { name: 'app.env' }).click();
  await editor(page, 'app.env').getByText('A=1').waitFor();
  await drop('large.bin', 'x'.repeat(3_000_001));
  await page.getByRole('alert').getByText('at most 200 files with 3 MB').waitFor();
});

clusterTest('a variable without a value must be filled in', { hash: '#/new' }, async (page) => {
  await startStack(page, 'services:\n  web:\n    image: ${IMAGEN}\n');
  await page.getByText('These variables need a value: IMAGEN.').waitFor();
  assert.ok(await deploy(page).isDisabled());
  await page.getByRole('textbox', { name: 'IMAGEN' }).fill('nginx');
  await waitUntil('it may go', () => deploy(page).isEnabled(), (may) => may);
});

clusterTest('a running stack opens with its warnings, and a deployment shows its questions and its outcome', { hash: '#/projects/tienda/source', world: () => withStack('global') }, async (page) => {
  assert.match(await beside(page).getByRole('alert').innerText(), /cannot express[^]*deploy.mode global → replicated/);
  await editor(page).getByText('saludos:1').waitFor();
  await fillEditor(page, file);
  await page.getByRole('link', { name: 'Usage' }).click();
  await page.getByRole('link', { name: 'Source' }).click();
  await waitUntil('the edit is kept', () => editorText(page), (text) => text === file);

  await page.route('**/tienda/deploy', (route) => route.fulfill({ body: '{}\n' }));
  await deploy(page).click();
  await page.getByText('The deployment may still be in progress.').waitFor();

  const question = 'Move <b>data</b>?';
  await page.route('**/tienda/deploy', (route) => route.fulfill(result(route.request().postData()?.includes(question) ? { Deployment: 'd2' } : { Questions: [question] })));
  await page.route('**/deployments/d2', (route) => route.fulfill({ json: { Result: 'restored', Message: 'web has exited', Output: 'no such <i>table</i>' } }));
  await deploy(page).click();
  await page.locator('.steps', { hasText: question }).getByRole('button', { name: 'Continue' }).click();
  await page.getByRole('heading', { name: 'The deployment was undone' }).waitFor();
  assert.match(await page.locator('.steps').innerText(), /web has exited\s+no such <i>table<\/i>/);
});

clusterTest('a deployment shows a plan that has changed, and goes on with that one', { hash: '#/projects/tienda/source', world: withStack }, async (page) => {
  const changes = [{ field: 'ports', before: '8080:80', after: '8081:80' }];
  const Plan = [{ act: 'recreate', kind: 'container', name: 'tienda_web', changes }, { act: 'restart', kind: 'container', name: 'vecino', guest: true }];
  await page.route('**/tienda/deploy', (route) => {
    const { Shown } = route.request().postDataJSON() as { Shown?: string };
    return route.fulfill(result(Shown === 'second' ? { Unchanged: true } : { Stale: true, Digest: 'second', Plan, FileChanges: ['write /srv/.env'] }));
  });
  await deploy(page).click();
  assert.match(await page.locator('.steps.is-asking').innerText(), /plan has changed[^]*8080:80 → 8081:80[^]*vecino[^]*outside the project[^]*write \/srv\/.env/);
  await page.getByRole('button', { name: 'Continue' }).click();
  await page.getByRole('heading', { name: 'Nothing has changed' }).waitFor();
});

function withBackedUpStack(): World {
  const world = withStack();
  world.resources.backups.status.Target = '/mnt/nas';
  return world;
}

clusterTest('a failed restore leaves the undo of the earlier one', { hash: '#/projects/tienda', world: withBackedUpStack }, async (page) => {
  const undone = { Stamp: '1', BackupTime: 0, Step: 'ended', Undo: true, Items: [], Release: [], Notes: [], Failure: '', Blocker: '' };
  let last: object = { ...undone, Stamp: '2', Failure: 'no space left', CanUndo: true };
  await page.route('**/backups/projects/tienda', (route) => route.fulfill({ json: last }));
  await page.route('**/backups/projects/tienda/undo*', (route) => {
    if (!route.request().url().includes('dry-run')) last = undone;
    return route.fulfill({ json: undone });
  });
  await page.getByRole('link', { name: 'Backups' }).click();
  const undo = { name: 'Undo the earlier restore' };
  await page.getByRole('button', undo).click();
  await page.locator('.confirm-form').getByRole('button', undo).click();
  await page.getByRole('heading', { name: 'The restore was undone' }).waitFor();
  await page.getByRole('button', undo).first().waitFor({ state: 'detached' });
});

clusterTest('a stack history with gaps rolls back, and shows the warnings', { hash: '#/projects/tienda', world: withStack }, async (page) => {
  await page.route('**/tienda/revisions', (route) => route.fulfill({ json: { Revisions: [3, 14].map((n) => ({ Number: n, Time: new Date().toISOString(), Services: 1 })) } }));
  await page.route('**/tienda/diff', (route) => route.fulfill(result({ Plan: [{ act: 'create', kind: 'service', name: 'tienda_cola' }] })));
  await page.route('**/tienda/rollback?revision=3&dry-run=1', (route) => route.fulfill({ json: { Warnings: ['a secret would keep its content'] } }));
  await page.route('**/tienda/rollback?revision=3&follow=1*', (route) => route.fulfill({ json: { ID: 'd2', Warnings: ['a secret has kept its content'] } }));
  await page.getByRole('link', { name: 'Revisions' }).click();
  await page.getByRole('button', { name: /^Revision 14/ }).click();
  await page.getByText('Compared with revision 3.').waitFor();
  await page.getByRole('button', { name: /^Revision 3/ }).click();
  await page.getByText('No earlier revision is kept').waitFor();
  await page.getByRole('button', { name: 'Roll back to revision 3' }).click();
  await page.getByText('a secret would keep its content').waitFor();
  await page.getByRole('button', { name: 'Roll back', exact: true }).click();
  await page.locator('.confirm-form').waitFor({ state: 'detached' });
  await page.getByText('a secret has kept its content').waitFor();
  await page.getByRole('heading', { name: 'Rolled back' }).waitFor();
});

clusterTest('40 projects are sorted, filtered and searched with the keyboard', { hash: '#/', world: () => withProjects(homeCluster(true, true), 40) }, async (page) => {
  const names = () => page.locator('.table').first().locator('a.name').allInnerTexts();
  await waitUntil('all are listed', names, (all) => all.length === 40 && all[0] === 'forgejo');
  await page.locator('td[data-head=Memory]', { hasText: /\d/ }).first().waitFor();
  await page.getByRole('button', { name: 'Memory' }).press('Enter');
  const megabytes = async () => (await page.locator('td[data-head=Memory]').allInnerTexts()).map((text) => parseFloat(text) * (text.endsWith('GB') ? 1024 : 1));
  await waitUntil('the largest are first', megabytes, (all) => new Set(all).size > 1 && all.every((size, i) => size <= (all[i - 1] ?? size)));
  await page.keyboard.press('/');
  await page.keyboard.type('wiki-3');
  await waitUntil('one is left', names, (all) => all.join() === 'wiki-3');
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox').fill('mealie-');
  await page.getByRole('option', { name: 'mealie-3 project' }).waitFor();
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'mealie-3', level: 1 }).waitFor();
  await page.goBack();
  await waitUntil('the filter has gone with its page', names, (all) => all.length === 40);
});

clusterTest('the addresses of earlier releases lead to their pages', { world: () => Object.assign(withStack(), { verdicts: [{ Type: 'container', ID: 'c1', Name: 'blog-web-1', Group: 'blog', State: 'working', NodeID: 'n-nas', Node: 'nas' }] }) }, async (page) => {
  const pages = {
    '#/stacks': 'New project', '#/stacks/tienda': 'tienda', '#/stacks/blog%40n-nas': 'blog', '#/stock': 'Storage', '#/service/s-api': 'api', '#/node/n-nas': 'nas', '#/network/net1': 'interna',
    '#/news': 'All notifications', '#/join': 'Add a node', '#/no/%zz': 'This page does not exist',
  };
  for (const [hash, name] of Object.entries(pages)) {
    await goTo(page, hash);
    await page.getByRole('heading', { name, exact: true }).waitFor();
  }
});

clusterTest('a failure to learn the role grants nothing, unless the daemon has no users', { hash: '#/', allowedErrors: /status of (404|503).*whoami/ }, async (page) => {
  let status = 503;
  await page.route('**/panal/whoami', (route) => route.fulfill({ status, json: { message: 'no' } }));
  const retried = page.waitForResponse('**/panal/whoami').then(() => page.waitForResponse('**/panal/whoami'));
  await page.reload();
  await retried;
  assert.equal(await page.getByRole('link', { name: 'New project' }).count(), 0);
  status = 404;
  await page.getByRole('link', { name: 'New project' }).waitFor();
});
