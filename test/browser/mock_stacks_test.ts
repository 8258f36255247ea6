// Tests stack deployment against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { waitUntil } from './browser';
import { clusterTest } from './mock';

const file = `services:
  web:
    image: saludos:\${TAG:-1}
    replicas: 2
  cola:
    image: redis:7.2
`;
const editor = (page: Page) => page.getByRole('textbox', { name: 'Compose file' });
const beside = (page: Page) => page.locator('.beside');
const deploy = (page: Page) => beside(page).locator('.go');

clusterTest('a typo in a pasted file is marked, corrected and deployed', { hash: '#/stacks' }, async (page, world) => {
  await page.getByRole('textbox', { name: 'Name' }).fill('tienda');
  await editor(page).fill(file.replace('image: redis', 'imagee: redis'));
  const problem = beside(page).getByRole('alert');
  assert.match(await problem.innerText(), /Line 6, column 5\s+.*did you mean "image"/);
  assert.ok(await deploy(page).isDisabled());
  await problem.getByRole('button').click();
  const index = await editor(page).evaluate((area: HTMLTextAreaElement) => area.value.slice(area.selectionStart, area.selectionStart + 6));
  assert.equal(index, 'imagee');
  await editor(page).fill(file);
  await page.getByRole('heading', { name: 'Will be created' }).waitFor();
  assert.match(await beside(page).innerText(), /web service saludos:1/);
  await page.getByText('panal stack deploy --atomic --compose-file compose.yaml tienda').waitFor();
  await deploy(page).click();
  await beside(page).getByText('Creating service tienda_web').waitFor();
  await waitUntil('three tasks run', () => page.locator('.stack-list .count').innerText(), (text) => text === '3/3');
  assert.equal([...world.services.values()].filter((service) => service.stack === 'tienda').length, 2);
});

clusterTest('a changed file shows its plan and prunes only on request', { hash: '#/stacks' }, async (page, world) => {
  const names = () => [...world.services.values()].flatMap((service) => (service.stack ? service.name : [])).sort();
  await page.getByRole('textbox', { name: 'Name' }).fill('tienda');
  await editor(page).fill(file);
  await deploy(page).click();
  await page.getByRole('heading', { name: 'tienda', exact: true }).waitFor();
  await editor(page).fill(file.replace(/ {2}cola:[^]*/, ''));
  await page.getByRole('textbox', { name: 'TAG' }).fill('2');
  await beside(page).getByText('saludos:1 → saludos:2').waitFor();
  await page.getByText('TAG=2 panal stack deploy --atomic --compose-file compose.yaml tienda').waitFor();
  await page.getByRole('button', { name: 'Update tienda' }).click();
  await beside(page).getByText('Updating service tienda_web').waitFor();
  assert.deepEqual(names(), ['tienda_cola', 'tienda_web']);
  await page.getByRole('checkbox', { name: 'Remove these services' }).check();
  await page.getByText('--prune tienda').waitFor();
  await page.getByRole('button', { name: 'Update tienda' }).click();
  await waitUntil('one is left', () => Promise.resolve(names()), (all) => all.join() === 'tienda_web');
});

clusterTest('a stack can be removed after a reload has discarded its file', { hash: '#/stacks' }, async (page, world) => {
  await page.getByRole('textbox', { name: 'Name' }).fill('tienda');
  await editor(page).fill(file);
  await deploy(page).click();
  await page.getByRole('heading', { name: 'tienda', exact: true }).waitFor();
  await page.reload();
  await page.getByText('The swarm does not store Compose files').waitFor();
  assert.equal(await editor(page).inputValue(), '');
  await beside(page).locator('.service', { hasText: 'web' }).waitFor();
  await page.getByRole('button', { name: 'Remove the stack' }).click();
  await page.locator('.confirm-form', { hasText: 'tienda_default' }).getByText('Volumes and their data are kept').waitFor();
  await page.getByRole('button', { name: 'Remove stack' }).click();
  await page.getByText('No stacks yet.').waitFor();
  assert.equal([...world.services.values()].filter((service) => service.stack).length, 0);
});

clusterTest('a chosen or dropped file is loaded, unless it refers to other files', { hash: '#/stacks' }, async (page) => {
  await page.locator('.editor-tools input').setInputFiles({ name: 'blog.yaml', mimeType: 'text/yaml', buffer: Buffer.from(file) });
  await waitUntil('its name', () => page.getByRole('textbox', { name: 'Name' }).inputValue(), (name) => name === 'blog');
  await page.getByText('--compose-file blog.yaml blog').waitFor();
  const dropped = await page.evaluateHandle((text) => {
    const data = new DataTransfer();
    data.items.add(new File([text], 'compose.yaml'));
    return data;
  }, `${file}    env_file: .env\n`);
  await page.locator('.editor').dispatchEvent('drop', { dataTransfer: dropped });
  await page.getByText('Deploy it from a terminal instead').waitFor();
  assert.ok(await deploy(page).isDisabled());
});

clusterTest('a variable without a value must be filled in', { hash: '#/stacks' }, async (page) => {
  await page.getByRole('textbox', { name: 'Name' }).fill('blog');
  await editor(page).fill('services:\n  web:\n    image: ${IMAGEN}\n');
  await page.getByText('These variables need a value: IMAGEN.').waitFor();
  assert.ok(await deploy(page).isDisabled());
  await page.getByRole('textbox', { name: 'IMAGEN' }).fill('nginx');
  await waitUntil('it may go', () => deploy(page).isEnabled(), (may) => may);
});

clusterTest('opening a running stack keeps text that was typed meanwhile, and shows its warnings', { hash: '#/stacks/tienda' }, async (page, world) => {
  world.create({ name: 'tienda_web', stack: 'tienda', mode: 'global', image: 'saludos:1', wanted: 1 });
  const open = page.getByRole('button', { name: 'Open the running stack' });
  await page.route('**/stacks/export', (route) => editor(page).fill(file).then(() => route.continue()), { times: 1 });
  await open.click();
  await page.getByRole('button', { name: 'Cancel' }).click();
  assert.equal(await editor(page).inputValue(), file);

  await editor(page).fill('');
  await open.click();
  assert.match(await beside(page).getByRole('alert').innerText(), /cannot express[^]*deploy.mode global → replicated/);
  assert.match(await editor(page).inputValue(), /web:\s+image: saludos:1/);

  await page.route('**/stacks/export', (route) => route.fulfill({ json: { text: file, fault: { message: 'no leader' } } }));
  await open.click();
  await page.getByText('could not be checked against the stack: no leader').waitFor();

  await page.route('**/stacks/deploy', (route) => route.fulfill({ body: '{}\n' }));
  await deploy(page).click();
  await page.getByText('The deployment may still be in progress.').waitFor();

  await page.route('**/stacks/deploy', (route) => route.fulfill({ body: '{"fault":{"message":"web has exited","undone":true}}\n' }));
  await deploy(page).click();
  await page.getByRole('heading', { name: 'The deployment was undone' }).waitFor();
  await page.getByText('web has exited').waitFor();
});

clusterTest('a stack history with gaps rolls back, and shows the warnings', { hash: '#/stacks/tienda' }, async (page, world) => {
  const plan = [{ act: 'create', kind: 'service', name: 'tienda_cola' }];
  const responses = {
    'tienda/revisions': { Revisions: [3, 14].map((n) => ({ Number: n, Time: new Date().toISOString(), Services: 1 })) },
    'diff': { plan },
    'preview-rollback': { plan, warnings: ['a secret would keep its content'] },
  };
  for (const [path, json] of Object.entries(responses)) await page.route(`**/stacks/${path}`, (route) => route.fulfill({ json }));
  await page.route('**/stacks/rollback', (route) => route.fulfill({ body: '{"warning":"a secret has kept its content"}\n{"done":true}\n' }));
  world.create({ name: 'tienda_web', stack: 'tienda', mode: 'replicated', image: 'saludos:1', wanted: 1 });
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
