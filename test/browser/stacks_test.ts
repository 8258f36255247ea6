// A stack by clicks on a real node: written, corrected, changed, removed.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { onSamePage, soon } from './browser';
import { type Opened, enterCode, lab, openPage } from './lab';

const longestMs = 120_000;
const engineLab = 'browser-stacks';
let opened: Opened | undefined;
const serve = async () => {
  process.env['PASSWORD'] = 'of panal ui'; // what its own surroundings have gets into no stack
  opened = await openPage(1, 0, [engineLab, `${engineLab}-unused`]);
  return opened;
};
const then = onSamePage('a stack on a real node', { serve });

const file = `services:
  web:
    imagee: saludos:1
    ports: ["3000:3000"]
    environment: [PASSWORD, "SALUDO=\${SALUDO}"]
`;
const docker = (...words: string[]): string =>
  execFileSync(`${process.cwd()}/build/bin/panal`, ['--host', `unix:///var/lib/panal-lab/${engineLab}/node1/docker.sock`, ...words], { encoding: 'utf8' });
const ask = () => lab(engineLab, 'exec', 'switch', 'curl', '-s', 'http://10.88.0.1:3000/');

then('pasted text with a typo says where, and the right word', async (page) => {
  await enterCode(page, opened?.code ?? '');
  await page.getByRole('link', { name: 'Stacks' }).click();
  await page.getByRole('textbox', { name: 'Name' }).fill('tienda');
  await page.getByRole('textbox', { name: 'Compose file' }).fill(file);
  assert.match(await page.locator('.fault').innerText(), /Line 3, column 5\s+.*'imagee' not allowed \(did you mean image\?\)/);
});

then('corrected, it asks for what is missing, and runs', async (page) => {
  await page.getByRole('textbox', { name: 'Compose file' }).fill(file.replace('imagee', 'image'));
  await page.getByText('These variables need a value: SALUDO.').waitFor();
  await page.getByRole('textbox', { name: 'SALUDO' }).fill('hola');
  await page.getByRole('button', { name: 'Deploy tienda' }).click();
  await page.getByText('Creating service tienda_web').waitFor();
  await soon('it runs', () => page.locator('.beside .service .count').innerText(), (text) => text === '1/1', longestMs);
  assert.match(ask(), /Saludos/);
  assert.equal(docker('service', 'inspect', '--format', '{{.Spec.TaskTemplate.ContainerSpec.Env}}', 'tienda_web').trim(), '[PASSWORD SALUDO=hola]');
  await page.getByText('No changes, unless').waitFor();
});

then('a changed file says what changes, and changes it', async (page) => {
  await page.getByRole('textbox', { name: 'Compose file' }).fill(`${file.replace('imagee: saludos:1', 'image: saludos:2')}    deploy: {replicas: 2}\n`);
  await page.locator('.beside').getByText('saludos:1 → saludos:2').waitFor();
  await page.getByRole('button', { name: 'Update tienda' }).click();
  await soon('two run', () => page.locator('.beside .service').innerText(), (text) => /web 2\s+2\/2/.test(text), longestMs);
});

then('it is removed with its network', async (page) => {
  await page.getByRole('button', { name: 'Remove the stack' }).click();
  await page.locator('.question').getByText('tienda_default').waitFor();
  await page.getByRole('button', { name: 'Remove stack' }).click();
  await page.getByText('No stacks yet.').waitFor();
  assert.equal(docker('service', 'ls', '--quiet').trim(), '');
  assert.ok(!docker('network', 'ls').includes('tienda'));
});

then('a secret, a network and a volume are made and removed', async (page) => {
  await page.getByRole('link', { name: 'Resources' }).click();
  for (const kind of ['secret', 'network', 'volume']) {
    await page.getByRole('button', { name: `New ${kind}` }).click();
    const form = page.getByRole('form', { name: `New ${kind}` });
    await form.getByRole('textbox', { name: 'Name' }).fill(`mi-${kind}`);
    if (kind === 'secret') await form.getByRole('textbox', { name: 'Content' }).fill('clave');
    await form.getByRole('button', { name: `Create mi-${kind}` }).click();
    const row = page.locator('.stock tr:not(.asked)', { hasText: `mi-${kind}` });
    await row.waitFor();
    assert.ok(docker(kind, 'ls').includes(`mi-${kind}`));
    await row.getByRole('button', { name: /^Remove/ }).click();
    await page.locator('.question .go').click();
    await row.waitFor({ state: 'detached' });
    assert.ok(!docker(kind, 'ls').includes(`mi-${kind}`));
  }
});
