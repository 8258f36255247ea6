// A service's other settings: created and changed by clicks, against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import type { World } from '../../page/mock/world';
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
  await openGroup(page, 'Limits');
  await page.getByLabel('Processors, max.').fill('0.5');
  await page.getByLabel('Memory, max.').fill('512M');
  await openGroup(page, 'Nodes');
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
  await question(page).getByText('No task is replaced for: Labels. All tasks stay where they are.').waitFor();
  assert.equal(await command(page), "docker service update --label-add 'equipo=tienda y pagos' api");
  assert.equal(await page.locator('.card.touched').count(), 0);
  await page.getByRole('button', { name: 'Change api' }).click();
  await question(page).waitFor({ state: 'detached' });
  assert.deepEqual(specIn(world, 'api').Labels, { equipo: 'tienda y pagos' });
  assert.deepEqual(tasksOf(world, 'api'), before);

  await act(page, 'Edit');
  await openGroup(page, 'Limits');
  await page.getByLabel('Memory, max.').fill('1G');
  await question(page).getByText('Tasks are replaced for: Limits. The 4 tasks are replaced one at a time').waitFor();
  assert.equal(await page.locator('.card.touched').count(), 4);
  await page.getByRole('button', { name: 'Change api' }).click();
  await soon('all four are new', () => Promise.resolve(tasksOf(world, 'api')), (now) => now.length === 4 && !now.some((id) => before.includes(id)));
  const { StopSignal, Mounts } = specIn(world, 'api').TaskTemplate.ContainerSpec as Partial<typeof unknown>;
  assert.deepEqual({ StopSignal, Mounts }, unknown, 'what the form does not show');
});

inCluster('wrong input is named beside its field, and what the engine refuses in its words', { mayComplain: /status of 400/ }, async (page, world) => {
  await open(page, 'redis');
  await act(page, 'Edit');
  const send = page.getByRole('button', { name: 'Change redis' });
  const faulty = async (id: string, text: string, why: string) => {
    await field(page, id).fill(text);
    await page.locator(`[id="${id}-fault"]`, { hasText: why }).waitFor();
    assert.equal(await send.isDisabled(), true);
    await field(page, id).fill('');
  };
  await openGroup(page, 'Limits');
  await faulty('resources.limitMemory', 'much', 'A size like 512M or 1.5G');
  await faulty('resources.limitCpus', '0.0001', 'A number like 0.5');
  await openGroup(page, 'Nodes');
  await faulty('placement', 'node.labels.disk=ssd', '"node.labels.disk=ssd" is not like node.labels.disk==ssd');
  await openGroup(page, 'Mounts');
  await page.getByRole('button', { name: 'Add a mount' }).click();
  await field(page, 'mounts.0.type').selectOption('bind');
  await faulty('mounts.0.source', 'datos', 'A folder of the node, like /srv/data');
  await openGroup(page, 'Ports');
  await page.getByRole('button', { name: 'Add a port' }).click();
  await faulty('ports.0.published', '70000', 'A port is a number from 1 to 65535');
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
  await question(page).getByText('Meanwhile this has changed: Environment.').waitFor();
  assert.equal(await field(page, 'labels').inputValue(), 'equipo=api');
  assert.equal(await command(page), 'docker service update --label-add equipo=api api');
  await page.getByRole('button', { name: 'Change api' }).click();
  await question(page).waitFor({ state: 'detached' });
  const { Labels, TaskTemplate } = specIn(world, 'api');
  assert.deepEqual([Labels, TaskTemplate.ContainerSpec.Env], [{ equipo: 'api' }, ['MODO=otro']]);
});

inCluster('a place that only some tasks have moves the others', {}, async (page, world) => {
  await open(page, 'api');
  await act(page, 'Edit');
  await openGroup(page, 'Nodes');
  await field(page, 'placement').fill('node.labels.disk==nvme');
  await question(page).getByText('No node fulfils node.labels.disk==nvme: tasks will wait for a place.').waitFor();
  await field(page, 'placement').fill('node.role==manager');
  await question(page).getByText('1 task moves: its node no longer fits.').waitFor();
  assert.deepEqual(await page.locator('.card.touched .name').allInnerTexts(), ['api\n.2']);
  const staying = tasksOf(world, 'api').filter((id) => world.tasks.get(id)?.node !== 'n-pi-cocina');
  await page.getByRole('button', { name: 'Change api' }).click();
  await page.locator('.node', { has: page.locator('b', { hasText: 'pi-cocina' }) }).locator('.card.is-run', { hasText: 'api' }).waitFor({ state: 'detached' });
  await soon('four run on managers', () => page.locator('.card.is-run', { hasText: 'api' }).count(), (n) => n === 4);
  assert.equal(staying.every((id) => tasksOf(world, 'api').includes(id)), true);
});

inCluster('a service is restarted, and removed', {}, async (page, world) => {
  const before = tasksOf(world, 'api');
  await open(page, 'api');
  await act(page, 'Restart');
  await question(page).getByText('The 4 tasks are replaced one at a time').waitFor();
  assert.equal(await command(page), 'docker service update --force api');
  assert.equal(await page.locator('.card.touched').count(), 4);
  await question(page).getByRole('button', { name: 'Restart' }).click();
  await soon('all four are new', () => Promise.resolve(tasksOf(world, 'api')), (now) => now.length === 4 && !now.some((id) => before.includes(id)));

  await act(page, 'Remove');
  await question(page).getByText('4 tasks stop, and the service is gone. Volumes stay.').waitFor();
  await question(page).getByText('api no longer answers.').waitFor();
  assert.equal(await command(page), 'docker service rm api');
  await question(page).getByRole('button', { name: 'Remove it' }).click();
  await page.locator('.services').getByText('api', { exact: true }).waitFor({ state: 'detached' });
  assert.equal([...world.services.values()].some((service) => service.name === 'api'), false);
  await soon('no card is left', () => page.locator('.card', { hasText: 'api' }).count(), (n) => n === 0);
});

inCluster('a new service runs on every node, or as a job that ends', {}, async (page, world) => {
  const create = () => page.getByRole('button', { name: 'New service' }).click();
  const runsAs = (mode: string) => page.getByLabel('Runs as').selectOption({ label: mode });
  await create();
  await page.getByRole('textbox', { name: 'Image' }).fill('espejo:1');
  await runsAs('one on every node');
  assert.equal(await page.getByLabel('Replicas').count(), 0);
  await question(page).getByText('A task starts on every node, also on those that join later.').waitFor();
  assert.equal(await command(page), 'docker service create --name espejo --mode global espejo:1');
  await page.getByRole('button', { name: 'Create espejo' }).click();
  await soon('one on each', () => Promise.resolve(tasksOf(world, 'espejo').length), (n) => n === world.nodes.size);
  await question(page).waitFor({ state: 'detached' }); // the page goes to the new service when the engine has answered

  await page.evaluate(() => { location.hash = '#/'; });
  await create();
  await page.getByRole('textbox', { name: 'Image' }).fill('copia:1');
  await page.getByText('More settings').click();
  await group(page, 'Updates').waitFor();
  await runsAs('a job');
  await group(page, 'Updates').waitFor({ state: 'detached' }); // the engine takes none for a job
  await page.getByLabel('To complete').fill('4');
  await page.getByLabel('At a time').fill('9');
  assert.equal(await page.getByLabel('At a time').inputValue(), '4');
  await page.getByLabel('At a time').fill('2');
  await question(page).getByText('Tasks start until 4 have ended well, 2 at a time.').waitFor();
  assert.equal(await command(page), 'docker service create --name copia --mode replicated-job --replicas 4 --max-concurrent 2 copia:1');
  await page.getByRole('button', { name: 'Create copia' }).click();
  await page.locator('.detail h3', { hasText: 'Tasks 4 of 4 completed' }).waitFor();
  assert.deepEqual(specIn(world, 'copia').Mode, { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 4 } });

  await act(page, 'Scale');
  await page.getByLabel('To complete').fill('5');
  await question(page).getByText('The job runs anew with this').waitFor();
});
