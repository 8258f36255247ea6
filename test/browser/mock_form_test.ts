// A service's other settings: created and changed by clicks, against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import type { World } from '../../ui/mock/world';
import { soon } from './browser';
import { inCluster } from './mock';

const open = (page: Page, service: string) => page.locator('.services').getByText(service, { exact: true }).click();
const act = (page: Page, name: string) => page.locator('.acts').getByRole('button', { name, exact: true }).click();
const question = (page: Page) => page.locator('.ask');
const command = (page: Page) => question(page).locator('.command code').innerText();
const group = (page: Page, name: string) => page.locator('.group', { has: page.locator('summary', { hasText: name }) });
const openGroup = (page: Page, name: string) => group(page, name).locator('summary').click();
const field = (page: Page, id: string) => page.locator(`[id="${id}"]`);

const serviceIn = (world: World, name: string) => {
  const found = [...world.services.values()].find((service) => service.name === name);
  assert.ok(found, `a service ${name}`);
  return found;
};
const specIn = (world: World, name: string) => world.specOf(serviceIn(world, name));
const tasksOf = (world: World, name: string) => world.of(serviceIn(world, name).id).map((task) => task.id).sort();

inCluster('a new service with ports, a volume, a secret, limits and a place', {}, async (page, world) => {
  await page.getByRole('button', { name: 'New service' }).click();
  await page.getByRole('textbox', { name: 'Image' }).fill('registro.casa:5000/fotos:1');
  await page.getByRole('textbox', { name: 'Port' }).fill('8088:80');
  assert.equal(await page.locator('.group').first().isVisible(), false, 'the short form is what one sees first');
  await page.getByText('More settings').click();

  await openGroup(page, 'Ports');
  await page.getByRole('button', { name: 'Add a port' }).click();
  await page.keyboard.type('5353'); // the new port's first field has the focus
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
    'docker service create --name fotos --publish 8088:80 --publish published=5353,target=5353,protocol=udp,mode=host',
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

inCluster('a change says whether tasks are replaced, marks them, and leaves the rest as it was', {}, async (page, world) => {
  const unknown = { StopSignal: 'SIGQUIT', Mounts: [{ Type: 'volume', Source: 'datos', Target: '/datos', VolumeOptions: { NoCopy: true } }] };
  Object.assign(specIn(world, 'api').TaskTemplate.ContainerSpec, unknown);
  const before = tasksOf(world, 'api');
  await open(page, 'api');
  await act(page, 'Edit');
  await openGroup(page, 'Labels');
  await field(page, 'labels').fill('equipo=tienda y pagos');
  await question(page).getByText('These changes apply without replacing tasks: Labels. No tasks will move.').waitFor();
  assert.equal(await command(page), "docker service update --label-add 'equipo=tienda y pagos' api");
  assert.equal(await page.locator('.card.touched').count(), 0);
  await page.getByRole('button', { name: 'Save api' }).click();
  await question(page).waitFor({ state: 'detached' });
  assert.deepEqual(specIn(world, 'api').Labels, { equipo: 'tienda y pagos' });
  assert.deepEqual(tasksOf(world, 'api'), before);

  await act(page, 'Edit');
  await openGroup(page, 'Resources');
  await page.getByLabel('Memory limit').fill('1G');
  await question(page).getByText('These changes replace the tasks: Resources. The 4 tasks will be replaced one at a time').waitFor();
  assert.equal(await page.locator('.card.touched').count(), 4);
  await page.getByRole('button', { name: 'Save api' }).click();
  await soon('all four are new', () => Promise.resolve(tasksOf(world, 'api')), (now) => now.length === 4 && !now.some((id) => before.includes(id)));
  const { StopSignal, Mounts } = specIn(world, 'api').TaskTemplate.ContainerSpec as Partial<typeof unknown>;
  assert.deepEqual({ StopSignal, Mounts }, unknown, 'what the form does not show');
});

inCluster('wrong input is named beside its field, and what the engine refuses in its words', { mayComplain: /status of 400/ }, async (page, world) => {
  await open(page, 'redis');
  await act(page, 'Edit');
  const send = page.getByRole('button', { name: 'Save redis' });
  const faulty = async (id: string, text: string, why: string) => {
    await field(page, id).fill(text);
    await page.locator(`[id="${id}-fault"]`, { hasText: why }).waitFor();
    assert.equal(await send.isDisabled(), true);
    await field(page, id).fill('');
  };
  await openGroup(page, 'Resources');
  await faulty('resources.limitMemory', 'much', 'Enter a size such as 512M or 1.5G');
  await faulty('resources.limitCpus', '0.0001', 'Enter a number of CPUs, such as 0.5');
  await openGroup(page, 'Placement');
  await faulty('placement', 'node.labels.disk=ssd', '"node.labels.disk=ssd" is not a valid constraint');
  await openGroup(page, 'Mounts');
  await page.getByRole('button', { name: 'Add a mount' }).click();
  await field(page, 'mounts.0.type').selectOption('bind');
  await faulty('mounts.0.source', 'datos', 'Enter an absolute path on the node, such as /srv/data');
  await openGroup(page, 'Ports');
  await page.getByRole('button', { name: 'Add a port' }).click();
  await faulty('ports.0.published', '70000', 'Enter a port from 1 to 65535');
  await field(page, 'ports.0.published').fill('9000');
  await send.click();
  assert.match(await page.getByRole('alert').innerText(), /port '9000' is already in use by service 'api'/);
  assert.deepEqual(specIn(world, 'redis').EndpointSpec?.Ports, []);
  await field(page, 'ports.0.published').fill('9001');
  await send.click();
  await page.locator('.meta a', { hasText: '9001' }).waitFor();
});

inCluster('what somebody else changes meanwhile is said, and stays', {}, async (page, world) => {
  await open(page, 'api');
  await act(page, 'Edit');
  await openGroup(page, 'Labels');
  await field(page, 'labels').fill('equipo=api');
  await page.keyboard.press('Escape'); // what somebody has written is not thrown away by a key
  const theirs = structuredClone(specIn(world, 'api'));
  theirs.TaskTemplate.ContainerSpec.Env = ['MODO=otro'];
  world.change(serviceIn(world, 'api'), theirs);
  await question(page).getByText('while you were editing: Environment.').waitFor();
  assert.equal(await field(page, 'labels').inputValue(), 'equipo=api');
  assert.equal(await command(page), 'docker service update --label-add equipo=api api');
  await page.getByRole('button', { name: 'Save api' }).click();
  await question(page).waitFor({ state: 'detached' });
  const { Labels, TaskTemplate } = specIn(world, 'api');
  assert.deepEqual([Labels, TaskTemplate.ContainerSpec.Env], [{ equipo: 'api' }, ['MODO=otro']]);
});

inCluster('a place that only some tasks have moves the others', {}, async (page, world) => {
  await open(page, 'api');
  await act(page, 'Edit');
  await openGroup(page, 'Placement');
  await field(page, 'placement').fill('node.labels.disk==nvme');
  await question(page).getByText('No node satisfies node.labels.disk==nvme, so tasks will stay pending.').waitFor();
  await field(page, 'placement').fill('node.role==manager');
  await question(page).getByText('1 task will move, because its node no longer satisfies the constraints.').waitFor();
  assert.deepEqual(await page.locator('.card.touched .name').allInnerTexts(), ['api\n.2']);
  const staying = tasksOf(world, 'api').filter((id) => world.tasks.get(id)?.node !== 'n-pi-cocina');
  await page.getByRole('button', { name: 'Save api' }).click();
  await page.locator('.node', { has: page.locator('b', { hasText: 'pi-cocina' }) }).locator('.card.is-run', { hasText: 'api' }).waitFor({ state: 'detached' });
  await soon('four run on managers', () => page.locator('.card.is-run', { hasText: 'api' }).count(), (n) => n === 4);
  assert.equal(staying.every((id) => tasksOf(world, 'api').includes(id)), true);
});

inCluster('a service is restarted, and removed', {}, async (page, world) => {
  const before = tasksOf(world, 'api');
  await open(page, 'api');
  await act(page, 'Restart');
  await question(page).getByText('The 4 tasks will be replaced one at a time').waitFor();
  assert.equal(await command(page), 'docker service update --force api');
  assert.equal(await page.locator('.card.touched').count(), 4);
  await question(page).getByRole('button', { name: 'Restart' }).click();
  await soon('all four are new', () => Promise.resolve(tasksOf(world, 'api')), (now) => now.length === 4 && !now.some((id) => before.includes(id)));

  await act(page, 'Remove');
  await question(page).getByText('The service will be removed and its 4 tasks will stop. Volumes are kept.').waitFor();
  await question(page).getByText('api will be unavailable.').waitFor();
  assert.equal(await command(page), 'docker service rm api');
  await question(page).getByRole('button', { name: 'Remove service' }).click();
  await page.locator('.services').getByText('api', { exact: true }).waitFor({ state: 'detached' });
  assert.equal([...world.services.values()].some((service) => service.name === 'api'), false);
  await soon('no card is left', () => page.locator('.card', { hasText: 'api' }).count(), (n) => n === 0);
});

inCluster('a new service runs on every node, or as a job that ends', {}, async (page, world) => {
  const create = () => page.getByRole('button', { name: 'New service' }).click();
  const runsAs = (mode: string) => page.getByLabel('Mode').selectOption({ label: mode });
  await create();
  await page.getByRole('textbox', { name: 'Image' }).fill('espejo:1');
  await runsAs('global (one per node)');
  assert.equal(await page.getByLabel('Replicas').count(), 0);
  await question(page).getByText('One task will run on every node, including nodes that join later.').waitFor();
  assert.equal(await command(page), 'docker service create --name espejo --mode global espejo:1');
  await page.getByRole('button', { name: 'Create espejo' }).click();
  await soon('one on each', () => Promise.resolve(tasksOf(world, 'espejo').length), (n) => n === world.nodes.size);
  await question(page).waitFor({ state: 'detached' }); // the page goes to the new service when the engine has answered

  await page.evaluate(() => { location.hash = '#/'; });
  await create();
  await page.getByRole('textbox', { name: 'Image' }).fill('copia:1');
  await page.getByText('More settings').click();
  await group(page, 'Updates').waitFor();
  await runsAs('replicated job');
  await group(page, 'Updates').waitFor({ state: 'detached' }); // the engine takes none for a job
  await page.getByLabel('Completions').fill('4');
  await page.getByLabel('Max concurrent').fill('9');
  assert.equal(await page.getByLabel('Max concurrent').inputValue(), '4');
  await page.getByLabel('Max concurrent').fill('2');
  await question(page).getByText('Tasks will run, 2 at a time, until 4 have completed successfully.').waitFor();
  assert.equal(await command(page), 'docker service create --name copia --mode replicated-job --replicas 4 --max-concurrent 2 copia:1');
  await page.getByRole('button', { name: 'Create copia' }).click();
  await page.locator('.detail h3', { hasText: 'Tasks 4 of 4 completed' }).waitFor();
  assert.deepEqual(specIn(world, 'copia').Mode, { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 4 } });

  await act(page, 'Scale');
  await page.getByLabel('Completions').fill('5');
  await question(page).getByText('The job will run again with these settings').waitFor();
});
