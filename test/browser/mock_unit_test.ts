// What the page computes, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isMet } from '../../ui/src/actions/constraints';
import type { Service, ServiceSpec } from '../../ui/src/actions/spec';
import { placesOf } from '../../ui/src/cluster/stable_positions';
import { lineOf, wordsOf } from '../../ui/src/form/arguments';
import { bytesOf, bytesText, durationOf, durationText } from '../../ui/src/form/units';
import { changedParts, draftOf, flagsOf, onto, written } from '../../ui/src/form/draft';
import { nameOf, portOf, surplus } from '../../ui/src/actions/action';
import { LogReader, merged } from '../../ui/src/service/log_lines';
import { type Shape, cardsOf, shownFor } from '../../ui/src/state/cards';
import type { NodeRow, TaskRow } from '../../ui/src/state/rows';

const now = 1_000_000;
const nodes: Record<string, NodeRow> = { a: { id: 'a', name: 'a', state: 'ready' }, b: { id: 'b', name: 'b', state: 'ready' }, dead: { id: 'dead', name: 'dead', state: 'down' } };
const task = (more: Partial<TaskRow>): TaskRow => ({ id: `t${more.created}`, service: 's', slot: 1, node: 'a', state: 'running', wanted: 'running', image: 'web:1', created: now - 9000, since: now - 9000, ...more });
const shapes = (...tasks: TaskRow[]): Shape[] => cardsOf(tasks, (id) => nodes[id], now).map((card) => card.shape);

void test('a slot: what serves, what has just failed, what has just moved', () => {
  const failed = { state: 'failed', wanted: 'shutdown', exit: 1 };
  const gone = { wanted: 'shutdown', node: 'dead' };
  assert.deepEqual(shapes(task({})), ['run']);
  assert.deepEqual(shapes(task({ health: 'starting' })), ['start']);
  assert.deepEqual(shapes(task({ node: 'dead' })), ['lost']);
  assert.deepEqual(shapes(task({ created: now - 5 }), task(gone)), ['run', 'gone']);
  assert.deepEqual(shapes(task({ created: now - shownFor - 5 }), task(gone)), ['run'], 'after five minutes it is forgotten');
  assert.deepEqual(shapes(task({ created: now - 5, node: 'b', image: 'web:2' }), task({ ...failed, state: 'shutdown' })), ['run'], 'an update is no move');
  const loop = [5, 20, 40, 70].map((age) => task({ ...failed, created: now - age, since: now - age + 1 }));
  assert.deepEqual(shapes(task({ created: now - 1, state: 'starting' }), ...loop), ['start', 'fail'], 'a task that fails again and again has one card');
  assert.equal(cardsOf([task({ created: now - 1 }), ...loop], (id) => nodes[id], now)[1]?.failures, 4);
});

void test('a task that has only just been made is not yet without a place', () => {
  const waiting = { node: '', state: 'pending' };
  assert.deepEqual(shapes(task({ ...waiting, created: now - 1 })), []);
  assert.deepEqual(shapes(task({ ...waiting, created: now - 3 })), ['wait']);
  assert.deepEqual(shapes(task({ ...waiting, created: now - 1, why: { code: 'no-node' } })), ['wait']);
  assert.deepEqual(shapes(task({ ...waiting, created: now - 99, why: { code: 'pause' } })), []);
});

void test('scaling down names the tasks that the managers will stop', () => {
  const all = [task({ id: '1', slot: 1 }), task({ id: '2', slot: 2, node: 'b' }), task({ id: '3', slot: 3 }), task({ id: '4', slot: 4, state: 'starting', node: 'b' })];
  assert.deepEqual(surplus(all, 1).map((one) => one.id), ['4', '3', '2']);
});

const frame = (text: string): number[] => {
  const bytes = new TextEncoder().encode(text);
  return [1, 0, 0, 0, 0, 0, 0, bytes.length, ...bytes];
};

void test('a log is the same lines wherever its bytes are cut', () => {
  const ids = 'com.docker.swarm.node.id=n,com.docker.swarm.service.id=s,com.docker.swarm.task.id=t1';
  const bytes = new Uint8Array([...frame(`2026-12-20T13:00:00.5Z ${ids} añejo \u001b[31mrojo\u001b[0m\n`), ...frame(`2026-12-20T13:00:01Z ${ids} \n`)]);
  for (let cut = 1; cut < bytes.length; cut += 1) {
    const reader = new LogReader();
    const lines = [...reader.take(bytes.subarray(0, cut)), ...reader.take(bytes.subarray(cut))];
    assert.deepEqual(lines.map(({ task: by, text }) => [by, text]), [['t1', 'añejo rojo'], ['t1', '']]);
  }
  const terminal = new LogReader('t2').take(new TextEncoder().encode('2026-12-20T13:00:00Z hola\r\n'));
  assert.deepEqual(terminal.map(({ task: by, text }) => [by, text]), [['t2', 'hola']]);
});

void test('lines of several tasks stand by their time', () => {
  const line = (key: number, time: string) => ({ key, time, task: '', text: '' });
  assert.deepEqual(merged([line(1, '1'), line(2, '5')], [line(3, '3'), line(4, '6')], 3).map((one) => one.key), [3, 2, 4]);
});

void test('what one types for a new service', () => {
  assert.deepEqual([portOf('8080:80'), portOf('80'), portOf(''), portOf('0'), portOf('99999:1'), portOf('a')], [{ published: 8080, target: 80 }, { published: 80, target: 80 }, null, null, null, null]);
  assert.deepEqual(['nginx', 'r:5000/shop/web:1', 'web@sha256:0'].map(nameOf), ['nginx', 'web', 'web']);
});

void test('whether a node fulfils a constraint', () => {
  const ssd: NodeRow = { id: 'a', name: 'nas', state: 'ready', role: 'worker', labels: { disk: 'ssd' } };
  assert.deepEqual(['node.labels.disk==ssd', 'node.labels.disk != ssd', 'node.role==manager', 'engine.labels.x==1'].map((one) => isMet(one, ssd)), [true, false, false, true]);
});

void test('what is shown side by side stays in its place', () => {
  assert.deepEqual(placesOf([], ['a', 'b', 'c']), ['a', 'b', 'c']);
  assert.deepEqual(placesOf(['a', 'b', 'c'], ['d', 'c', 'b']), ['d', 'b', 'c'], 'a new one takes the free place');
  assert.deepEqual(placesOf(['a', 'b', 'c'], ['b']), [null, 'b']);
  assert.deepEqual(placesOf([null, 'b'], []), []);
});

void test('a command is cut into words as a shell does it', () => {
  assert.deepEqual(wordsOf(` sh -c 'date; sleep 5'  "a \\"b\\" \\n" c\\ d --x='1 2'"3" '' `), ['sh', '-c', 'date; sleep 5', 'a "b" \\n', 'c d', '--x=1 23', '']);
  assert.equal(wordsOf("echo 'open"), null);
  const words = ['a b', "it's", '', '$HOME "x"', 'tab\there'];
  assert.deepEqual(wordsOf(lineOf(words)), words);
});

void test('sizes and times as one types them', () => {
  assert.deepEqual(['512M', '1.5G', '1,5g', '64 MiB', '4096', 'much', ''].map(bytesOf), [512 * 2 ** 20, 1.5 * 2 ** 30, 1.5 * 2 ** 30, 64 * 2 ** 20, 4096, null, null]);
  assert.deepEqual([0, 4096, 512 * 2 ** 20, 1.5 * 2 ** 30, 1001].map(bytesText), ['', '4K', '512M', '1.5G', '1001']);
  assert.deepEqual(['10s', '1m30s', '500ms', '5', '2 days', ''].map(durationOf), [10e9, 90e9, 5e8, 5e9, null, null]);
  assert.deepEqual([0, 90e9, 5e8, 3600e9].map(durationText), ['0s', '1m30s', '500ms', '1h']);
});

const spec: ServiceSpec = {
  Name: 'web', Mode: { Replicated: { Replicas: 2 } },
  TaskTemplate: {
    ContainerSpec: {
      Image: 'web:1', Env: ['A=1', 'KEY=one\ntwo'],
      Mounts: [{ Type: 'volume', Source: 'data', Target: '/data', VolumeOptions: { NoCopy: true, DriverConfig: { Name: 'nfs', Options: { o: 'addr=1,rw' } } } }],
      Secrets: [{ SecretID: 's1', SecretName: 'key', File: { Name: 'a', UID: '7', GID: '0', Mode: 0o400 } }, { SecretID: 's1', SecretName: 'key', File: { Name: 'b', UID: '0', GID: '0', Mode: 0o444 } }],
    },
    Networks: [{ Target: 'n1', Aliases: ['shop'] }],
  },
  EndpointSpec: { Mode: 'vip', Ports: [8080, 8081].map((PublishedPort) => ({ Protocol: 'tcp', TargetPort: 80, PublishedPort, PublishMode: 'ingress' })) },
};
const service = (Spec: ServiceSpec): Service => ({ ID: 's', Version: { Index: 1 }, Spec });
const asked = { isNew: false, networkName: (id: string) => id };

void test('a form that nobody has touched sends back what was read', () => {
  const draft = draftOf(service(spec));
  assert.deepEqual(changedParts(draft), []);
  assert.deepEqual(written(draft, spec), spec);
});

void test('what the form does not show stays with what it changes', () => {
  const draft = draftOf(service(spec));
  const mounts = draft.values.mounts.map((mount) => ({ ...mount, isReadOnly: true }));
  const environment = { ...draft.values.environment, text: 'A=2' };
  const secrets = draft.values.secrets.slice(0, 1);
  const networks = [...draft.values.networks, 'n2'];
  const changed = { ...draft, values: { ...draft.values, mounts, environment, secrets, networks } };
  const { ContainerSpec, Networks } = written(changed, spec).TaskTemplate;
  assert.deepEqual(ContainerSpec.Mounts, [{ ...spec.TaskTemplate.ContainerSpec.Mounts?.[0], ReadOnly: true }]);
  assert.deepEqual(ContainerSpec.Env, ['A=2', 'KEY=one\ntwo']);
  assert.deepEqual(Networks, [{ Target: 'n1', Aliases: ['shop'] }, { Target: 'n2' }]);
  assert.deepEqual(flagsOf(changed, asked).now, [
    ['env-add', 'A=2'],
    ['mount-add', 'type=volume,source=data,target=/data,readonly,volume-nocopy=true,volume-driver=nfs,"volume-opt=o=addr=1,rw"'],
    ['network-add', 'n2'],
    ['secret-rm', 'key'], ['secret-add', 'source=key,target=a,uid=7,mode=0400'],
  ]);
});

void test('of two ports that lead to the same one, the other comes back by a second command', () => {
  const draft = draftOf(service(spec));
  const fewer = { ...draft, values: { ...draft.values, ports: draft.values.ports.slice(1) } };
  assert.deepEqual(flagsOf(fewer, asked), { now: [['publish-rm', '80']], later: [['publish-add', '8081:80']] });
});

void test('what somebody else has changed is taken over, one\'s own changes stay', () => {
  const draft = draftOf(service(spec));
  const mine = { ...draft, values: { ...draft.values, labels: { text: 'a=1', aside: [] } } };
  const theirs = structuredClone(spec);
  theirs.TaskTemplate.ContainerSpec.Image = 'web:2';
  theirs.TaskTemplate.Placement = { Constraints: ['node.role==worker'] };
  const now = onto(mine, service(theirs));
  assert.deepEqual([now.meanwhile, changedParts(now)], [['placement', ''], ['labels']]);
  assert.deepEqual(written(now, theirs), { ...theirs, Labels: { a: '1' } });
  assert.equal(onto(mine, service(structuredClone(spec))).meanwhile, undefined, 'only its version is another');
});
