// Tests the service settings form against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import type { World } from '../../ui/mock/world';
import { waitUntil } from './browser';
import { clusterTest } from './mock';

const open = (page: Page, service: string) => page.locator('.services').getByText(service, { exact: true }).click();
const act = (page: Page, name: string) => page.locator('.action-bar').getByRole('button', { name, exact: true }).click();
const dialog = (page: Page) => page.locator('.action-dialog');
const command = (page: Page) => dialog(page).locator('.command code').innerText();
const group = (page: Page, name: string) => page.locator('.group', { has: page.locator('summary', { hasText: name }) });
const openGroup = (page: Page, name: string) => group(page, name).locator('summary').click();
const field = (page: Page, id: string) => page.locator(`[id="${id}"]`);

const serviceIn = (world: World, name: string) => {
  const found = [...world.services.values()].find((service) => service.name === name);
  assert.ok(found, `a service ${name}`);
  return found;
};
const specIn = (world: World, name: string) => world.specOf(serviceIn(world, name));
const tasksOf = (world: World, name: string) => world.activeTasks(serviceIn(world, name).id).map((task) => task.id).sort();

clusterTest('a service is created with ports, a volume, a secret, limits and constraints', {}, async (page, world) => {
  await page.getByRole('button', { name: 'New service' }).click();
  await page.getByRole('textbox', { name: 'Image' }).fill('registro.casa:5000/fotos:1');
  await page.getByRole('textbox', { name: 'Port' }).fill('8088:80');
  assert.equal(await page.locator('.group').first().isVisible(), false, 'the short form is what one sees first');
  await page.getByText('More settings').click();

  await openGroup(page, 'Ports');
  await page.getByRole('button', { name: 'Add a port' }).click();
  await page.keyboard.type('5353'); // The new port's first field has the focus.
  await field(page, 'ports.0.protocol').selectOption('udp');
  await field(page, 'ports.0.mode').selectOption('host');
  await openGroup(page, 'Mounts');
  await page.getByRole('button', { name: 'Add a mount' }).click();
  await field(page, 'mounts.0.source').fill('fotos');
  await field(page, 'mounts.0.target').fill('/srv/mis fotos');
  await page.getByLabel('Read-only').check();
  await openGroup(page, 'Networks');
  await page.getByLabel('interna').check();
  await openGroup(page, 'Secrets');
  await page.getByRole('button', { name: 'Add a secret' }).click();
  await field(page, 'secrets.0.id').selectOption({ label: 'db-password' });
  await field(page, 'secrets.0.target').fill('clave');
  await openGroup(page, 'Resources');
  await page.getByLabel('CPU limit').fill('0.5');
  await page.getByLabel('Memory limit').fill('512M');
  await openGroup(page, 'Placement');
  await field(page, 'placement').fill('node.labels.disk==ssd\nnode.role!=manager');

  assert.equal((await command(page)).replace(/\s+/g, ' '), [
    'panal service create --name fotos --publish 8088:80 --publish published=5353,target=5353,protocol=udp,mode=host',
    "--mount 'type=volume,source=fotos,target=/srv/mis fotos,readonly' --network interna --secret source=db-password,target=clave",
    "--limit-cpu 0.5 --limit-memory 512M --constraint node.labels.disk==ssd --constraint 'node.role!=manager' registro.casa:5000/fotos:1",
  ].join(' '));
  await page.getByRole('button', { name: 'Create fotos' }).click();
  await page.locator('.node', { hasText: 'nas' }).locator('.card.is-run', { hasText: 'fotos' }).waitFor();

  const { TaskTemplate: task, EndpointSpec } = specIn(world, 'fotos');
  assert.deepEqual(EndpointSpec?.Ports, [
    { Protocol: 'tcp', TargetPort: 80, PublishedPort: 8088, PublishMode: 'ingress' }, { Protocol: 'udp', TargetPort: 5353, PublishedPort: 5353, PublishMode: 'host' },
  ]);
  assert.deepEqual(task.ContainerSpec.Mounts, [{ Type: 'volume', Source: 'fotos', Target: '/srv/mis fotos', ReadOnly: true }]);
  assert.deepEqual(task.ContainerSpec.Secrets, [{ File: { UID: '0', GID: '0', Mode: 0o444, Name: 'clave' }, SecretID: 'sec1', SecretName: 'db-password' }]);
  assert.deepEqual(task.Resources?.Limits, { NanoCPUs: 500_000_000, MemoryBytes: 512 * 2 ** 20 });
  assert.deepEqual(task.Networks, [{ Target: 'net1' }]);
});

clusterTest('an edit previews task replacement and preserves other settings', {}, async (page, world) => {
  const unknown = { StopSignal: 'SIGQUIT', Mounts: [{ Type: 'volume', Source: 'datos', Target: '/datos', VolumeOptions: { NoCopy: true } }] };
  Object.assign(specIn(world, 'api').TaskTemplate.ContainerSpec, unknown);
  const before = tasksOf(world, 'api');
  await open(page, 'api');
  await act(page, 'Edit');
  await openGroup(page, 'Labels');
  await field(page, 'labels').fill('equipo=tienda y pagos');
  await dialog(page).getByText('These changes apply without replacing tasks: Labels. No tasks will move.').waitFor();
  assert.equal(await command(page), "panal service update --label-add 'equipo=tienda y pagos' api");
  assert.equal(await page.locator('.card.affected').count(), 0);
  await page.getByRole('button', { name: 'Save api' }).click();
  await dialog(page).waitFor({ state: 'detached' });
  assert.deepEqual(specIn(world, 'api').Labels, { equipo: 'tienda y pagos' });
  assert.deepEqual(tasksOf(world, 'api'), before);

  await act(page, 'Edit');
  await openGroup(page, 'Resources');
  await page.getByLabel('Memory limit').fill('1G');
  await dialog(page).getByText('These changes replace the tasks: Resources. The 4 tasks will be replaced one at a time').waitFor();
  assert.equal(await page.locator('.card.affected').count(), 4);
  await page.getByRole('button', { name: 'Save api' }).click();
  await waitUntil('all four are new', () => Promise.resolve(tasksOf(world, 'api')), (now) => now.length === 4 && !now.some((id) => before.includes(id)));
  const { StopSignal, Mounts } = specIn(world, 'api').TaskTemplate.ContainerSpec as Partial<typeof unknown>;
  assert.deepEqual({ StopSignal, Mounts }, unknown, 'what the form does not show');
});

clusterTest('validation errors appear next to their fields, and daemon errors verbatim', { allowedErrors: /status of 400/ }, async (page, world) => {
  await open(page, 'redis');
  await act(page, 'Edit');
  const send = page.getByRole('button', { name: 'Save redis' });
  const expectError = async (id: string, text: string, reason: string) => {
    await field(page, id).fill(text);
    await page.locator(`[id="${id}-fault"]`, { hasText: reason }).waitFor();
    assert.equal(await send.isDisabled(), true);
    await field(page, id).fill('');
  };
  await openGroup(page, 'Resources');
  await expectError('resources.limitMemory', 'much', 'Enter a size such as 512M or 1.5G');
  await expectError('resources.limitCpus', '0.0001', 'Enter a number of CPUs, such as 0.5');
  await openGroup(page, 'Placement');
  await expectError('placement', 'node.labels.disk=ssd', '"node.labels.disk=ssd" is not a valid constraint');
  await openGroup(page, 'Mounts');
  await page.getByRole('button', { name: 'Add a mount' }).click();
  await field(page, 'mounts.0.type').selectOption('bind');
  await expectError('mounts.0.source', 'datos', 'Enter an absolute path on the node, such as /srv/data');
  await openGroup(page, 'Ports');
  await page.getByRole('button', { name: 'Add a port' }).click();
  await expectError('ports.0.published', '70000', 'Enter a port from 1 to 65535');
  await field(page, 'ports.0.published').fill('9000');
  await send.click();
  assert.match(await page.getByRole('alert').innerText(), /port '9000' is already in use by service 'api'/);
  assert.deepEqual(specIn(world, 'redis').EndpointSpec?.Ports, []);
  await field(page, 'ports.0.published').fill('9001');
  await send.click();
  await page.locator('.meta a', { hasText: '9001' }).waitFor();
});

clusterTest('a concurrent change is reported and preserved', {}, async (page, world) => {
  await open(page, 'api');
  await act(page, 'Edit');
  await openGroup(page, 'Labels');
  await field(page, 'labels').fill('equipo=api');
  await page.keyboard.press('Escape'); // Escape must not discard the edits.
  const theirs = structuredClone(specIn(world, 'api'));
  theirs.TaskTemplate.ContainerSpec.Env = ['MODO=otro'];
  world.change(serviceIn(world, 'api'), theirs);
  await dialog(page).getByText('while you were editing: Environment.').waitFor();
  assert.equal(await field(page, 'labels').inputValue(), 'equipo=api');
  assert.equal(await command(page), 'panal service update --label-add equipo=api api');
  await page.getByRole('button', { name: 'Save api' }).click();
  await dialog(page).waitFor({ state: 'detached' });
  const { Labels, TaskTemplate } = specIn(world, 'api');
  assert.deepEqual([Labels, TaskTemplate.ContainerSpec.Env], [{ equipo: 'api' }, ['MODO=otro']]);
});

clusterTest('a new constraint moves only the tasks that violate it', {}, async (page, world) => {
  await open(page, 'api');
  await act(page, 'Edit');
  await openGroup(page, 'Placement');
  await field(page, 'placement').fill('node.labels.disk==nvme');
  await dialog(page).getByText('No node satisfies node.labels.disk==nvme, so tasks will stay pending.').waitFor();
  await field(page, 'placement').fill('node.role==manager');
  await dialog(page).getByText('1 task will move, because its node no longer satisfies the constraints.').waitFor();
  assert.deepEqual(await page.locator('.card.affected .name').allInnerTexts(), ['api\n.2']);
  const staying = tasksOf(world, 'api').filter((id) => world.tasks.get(id)?.node !== 'n-pi-cocina');
  await page.getByRole('button', { name: 'Save api' }).click();
  await page.locator('.node', { has: page.locator('b', { hasText: 'pi-cocina' }) }).locator('.card.is-run', { hasText: 'api' }).waitFor({ state: 'detached' });
  await waitUntil('four run on managers', () => page.locator('.card.is-run', { hasText: 'api' }).count(), (n) => n === 4);
  assert.equal(staying.every((id) => tasksOf(world, 'api').includes(id)), true);
});

clusterTest('a service is restarted and removed', {}, async (page, world) => {
  const before = tasksOf(world, 'api');
  await open(page, 'api');
  await act(page, 'Restart');
  await dialog(page).getByText('The 4 tasks will be replaced one at a time').waitFor();
  assert.equal(await command(page), 'panal service update --force api');
  assert.equal(await page.locator('.card.affected').count(), 4);
  await dialog(page).getByRole('button', { name: 'Restart' }).click();
  await waitUntil('all four are new', () => Promise.resolve(tasksOf(world, 'api')), (now) => now.length === 4 && !now.some((id) => before.includes(id)));

  await act(page, 'Remove');
  await dialog(page).getByText('The service will be removed and its 4 tasks will stop. Volumes are kept.').waitFor();
  await dialog(page).getByText('api will be unavailable.').waitFor();
  assert.equal(await command(page), 'panal service rm api');
  await dialog(page).getByRole('button', { name: 'Remove service' }).click();
  await page.locator('.services').getByText('api', { exact: true }).waitFor({ state: 'detached' });
  assert.equal([...world.services.values()].some((service) => service.name === 'api'), false);
  await waitUntil('no card is left', () => page.locator('.card', { hasText: 'api' }).count(), (n) => n === 0);
});

clusterTest('a service is created in global mode and as a job', {}, async (page, world) => {
  const create = () => page.getByRole('button', { name: 'New service' }).click();
  const runsAs = (mode: string) => page.getByLabel('Mode').selectOption({ label: mode });
  await create();
  await page.getByRole('textbox', { name: 'Image' }).fill('espejo:1');
  await runsAs('global (one per node)');
  assert.equal(await page.getByLabel('Replicas').count(), 0);
  await dialog(page).getByText('One task will run on every node, including nodes that join later.').waitFor();
  assert.equal(await command(page), 'panal service create --name espejo --mode global espejo:1');
  await page.getByRole('button', { name: 'Create espejo' }).click();
  await waitUntil('one on each', () => Promise.resolve(tasksOf(world, 'espejo').length), (n) => n === world.nodes.size);
  await dialog(page).waitFor({ state: 'detached' }); // The UI opens the new service once it is created.

  await page.evaluate(() => { location.hash = '#/nodes'; });
  await create();
  await page.getByRole('textbox', { name: 'Image' }).fill('copia:1');
  await page.getByText('More settings').click();
  await group(page, 'Updates').waitFor();
  await runsAs('replicated job');
  await group(page, 'Updates').waitFor({ state: 'detached' }); // A job has no update settings.
  await page.getByLabel('Completions').fill('4');
  await page.getByLabel('Max concurrent').fill('9');
  assert.equal(await page.getByLabel('Max concurrent').inputValue(), '4');
  await page.getByLabel('Max concurrent').fill('2');
  await dialog(page).getByText('Tasks will run, 2 at a time, until 4 have completed successfully.').waitFor();
  assert.equal(await command(page), 'panal service create --name copia --mode replicated-job --replicas 4 --max-concurrent 2 copia:1');
  await page.getByRole('button', { name: 'Create copia' }).click();
  await page.locator('.detail h3', { hasText: 'Tasks 4 of 4 completed' }).waitFor();
  assert.deepEqual(specIn(world, 'copia').Mode, { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 4 } });

  await act(page, 'Scale');
  await page.getByLabel('Completions').fill('5');
  await dialog(page).getByText('The job will run again with these settings').waitFor();
});
