// Tests the tables of secrets, configs, networks, volumes and images against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { homeCluster } from '../../ui/mock/fixtures';
import { clusterTest } from './mock';

const section = (page: Page, name: string) => page.locator('.page section', { has: page.getByRole('heading', { name }) });
const row = (page: Page, table: string, name: string) => section(page, table).locator('tr:not(.asked)', { hasText: name });

clusterTest('a secret is sent once and does not remain in the document', { hash: '#/settings/secrets' }, async (page, world) => {
  await page.getByRole('button', { name: 'New secret' }).click();
  const form = page.getByRole('form', { name: 'New secret' });
  await form.getByRole('textbox', { name: 'Name' }).fill('llave');
  await form.getByRole('textbox', { name: 'Content' }).fill('muy secreta, ñ');
  await form.getByText('panal secret create llave -').waitFor();
  await form.getByRole('button', { name: 'Create llave' }).click();
  await row(page, 'Secrets', 'llave').waitFor();
  assert.equal(Buffer.from((world.resources.sent[0] as { Data: string }).Data, 'base64').toString(), 'muy secreta, ñ');
  await page.getByRole('button', { name: 'New secret' }).click();
  assert.equal(await form.getByRole('textbox', { name: 'Content' }).inputValue(), '');
  const kept = await page.evaluate(() => document.documentElement.outerHTML + JSON.stringify({ ...localStorage, ...sessionStorage }));
  assert.ok(!kept.includes('muy secreta'));
});

clusterTest('a resource that is in use lists its users and cannot be removed', { hash: '#/settings/secrets' }, async (page) => {
  const used = row(page, 'Secrets', 'db-password');
  await used.getByText('postgres').waitFor();
  assert.equal(await used.getByRole('button', { name: /^Remove/ }).getAttribute('title'), 'In use by postgres');
  assert.ok(await used.getByRole('button', { name: /^Remove/ }).isDisabled());
  await page.getByRole('link', { name: 'Networks' }).click();
  await row(page, 'Networks', 'vieja').getByRole('button', { name: /^Remove/ }).click();
  await page.getByText('panal network rm vieja').waitFor();
  await page.getByRole('button', { name: 'Remove vieja', exact: true }).last().click();
  await row(page, 'Networks', 'vieja').waitFor({ state: 'detached' });
});

clusterTest('a config is created from a file, and a network with options', { hash: '#/settings/secrets' }, async (page, world) => {
  await page.getByRole('button', { name: 'New config' }).click();
  await page.getByRole('form', { name: 'New config' }).locator('input[type=file]').setInputFiles({ name: 'app.conf', mimeType: 'text/plain', buffer: Buffer.from([0, 255, 10]) });
  await page.getByRole('button', { name: 'Create app.conf' }).click();
  await row(page, 'Configs', 'app.conf').waitFor();
  assert.deepEqual(world.resources.sent[0], { Name: 'app.conf', Labels: {}, Data: 'AP8K' });
  await page.getByRole('link', { name: 'Networks' }).click();
  await page.getByRole('button', { name: 'New network' }).click();
  const form = page.getByRole('form', { name: 'New network' });
  await form.getByRole('textbox', { name: 'Name' }).fill('cofre');
  await form.getByRole('textbox', { name: 'Subnet' }).fill('10.7.0.0/24');
  await form.getByRole('checkbox', { name: 'Encrypt traffic between nodes' }).check();
  await form.getByText('panal network create --driver overlay --opt encrypted --subnet 10.7.0.0/24 cofre').waitFor();
  await form.getByRole('button', { name: 'Create cofre' }).click();
  await row(page, 'Networks', 'cofre').getByText('10.7.0.0/24').waitFor();
});

clusterTest('a volume is created on the connected node, and errors are shown', { hash: '#/stock', allowedErrors: /status of 404/ }, async (page) => {
  await page.getByRole('button', { name: 'New volume' }).click();
  const form = page.getByRole('form', { name: 'New volume' });
  await form.getByText('The volume will be created on laptop-ana').waitFor();
  await form.getByRole('textbox', { name: 'Name' }).fill('fotos');
  await form.getByRole('textbox', { name: 'Driver', exact: true }).fill('rclone');
  await form.getByRole('button', { name: 'Create fotos' }).click();
  await form.getByText('plugin "rclone" not found').waitFor();
  await form.getByRole('textbox', { name: 'Driver', exact: true }).fill('local');
  await form.getByRole('button', { name: 'Create fotos' }).click();
  await row(page, 'Volumes', 'fotos').waitFor();
  await row(page, 'Volumes', 'oficina').getByRole('button', { name: /^Remove/ }).click();
  await page.getByText('Run this command on oficina:').waitFor();
  assert.equal(await page.locator('.confirm-form .go').count(), 0);
});

clusterTest('an image pull shows its progress and registry errors', { hash: '#/storage/images' }, async (page) => {
  const fetch = async (name: string) => {
    await page.getByRole('button', { name: 'Pull an image' }).click();
    const form = page.getByRole('form', { name: 'Pull an image' });
    await form.getByText('The image will be pulled to laptop-ana').waitFor();
    await form.getByRole('textbox', { name: 'Image' }).fill(name);
    await form.getByText(`panal pull ${name}`, { exact: true }).waitFor();
    await form.getByRole('button', { name: 'Pull', exact: true }).click();
  };
  await fetch('caddy');
  await page.locator('.pulls li', { hasText: 'caddy' }).getByText(/ of 92 MB$/).waitFor();
  await fetch('missing/x:1');
  await row(page, 'Images', 'caddy:latest').getByText('laptop-ana').waitFor();
  await page.getByRole('alert').getByText('manifest for missing/x:1 not found').waitFor();
  await page.getByRole('status').getByText('The image is now on laptop-ana.').waitFor();
  await fetch('big:1');
  await page.getByRole('button', { name: 'Stop big:1' }).click();
  for (const name of ['missing/x:1', 'caddy']) await page.getByRole('button', { name: `Close ${name}` }).click();
  await page.locator('.pulls').waitFor({ state: 'detached' });
});

function withSpareImage() {
  const world = homeCluster(true, true);
  world.tasks.set('old', { id: 'old', service: 's-redis', slot: 1, node: 'n-oficina', state: 'shutdown', wanted: 'shutdown', image: 'redis:6' });
  return world;
}

clusterTest('images are removed from any node and pruned', { hash: '#/storage/images', world: withSpareImage }, async (page) => {
  const remove = (name: string) => row(page, 'Images', name).getByRole('button', { name: /^Remove/ });
  await row(page, 'Images', 'postgres:16.4').getByText('postgres', { exact: true }).waitFor();
  assert.equal(await remove('postgres:16.4').getAttribute('title'), 'In use by postgres');
  await page.locator('[title="In use by redis"]:disabled').waitFor(); // on another node
  await remove('redis:6').click();
  await page.getByText('The image will be removed from oficina.').waitFor();
  await page.locator('.confirm-form .go').click();
  await row(page, 'Images', 'redis:6').waitFor({ state: 'detached' });
  await remove('tienda:1.7.0').click();
  await page.getByText('panal rmi registro.casa:5000/tienda:1.7.0').waitFor();
  await page.locator('.confirm-form .go').click();
  await row(page, 'Images', 'tienda:1.7.0').waitFor({ state: 'detached' });

  await page.getByRole('button', { name: 'Remove unused' }).click();
  const form = page.getByRole('form', { name: 'Remove unused' });
  await form.getByText('On laptop-ana: postgres:15.8').waitFor();
  await form.getByText('This frees at least 431 MB.').waitFor();
  await form.getByRole('button', { name: 'Remove 1 image' }).click();
  await page.getByRole('status').getByText('431 MB freed.').waitFor();
  await row(page, 'Images', 'postgres:15.8').waitFor({ state: 'detached' });
});
