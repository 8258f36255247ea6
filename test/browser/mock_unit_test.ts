// Unit tests for the UI's logic. They do not need a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { satisfiesConstraint } from '../../ui/src/actions/constraints';
import { awaitedDataOf, localVolumesOf } from '../../ui/src/actions/local_volumes';
import type { Service, ServiceSpec } from '../../ui/src/actions/spec';
import { assignPositions } from '../../ui/src/cluster/stable_positions';
import { joinShellWords, splitShellWords } from '../../ui/src/form/arguments';
import { parseBytes, formatBytes, parseDuration, formatDuration } from '../../ui/src/form/units';
import { changedSections, draftOf, flagsOf, rebaseDraft, applyDraft } from '../../ui/src/form/draft';
import { defaultServiceName, parsePort, surplusTasks } from '../../ui/src/actions/action';
import { commitUrl } from '../../ui/src/projects/commit_url';
import { editOf, emptyDraft, mentionedVariables, withFiles, withUploads } from '../../ui/src/projects/draft';
import { LogReader, mergeLines } from '../../ui/src/service/log_lines';
import { cardsOf, retentionSeconds, withVerdict } from '../../ui/src/state/cards';
import type { NodeRow, Shape, TaskRow } from '../../ui/src/state/rows';
import type { Verdict } from '../../ui/src/state/verdict';

const now = 1_000_000;
const nodes: Record<string, NodeRow> = { a: { id: 'a', name: 'a', state: 'ready' }, b: { id: 'b', name: 'b', state: 'ready' }, dead: { id: 'dead', name: 'dead', state: 'down' } };
const task = (overrides: Partial<TaskRow>): TaskRow => ({ id: `t${overrides.created}`, service: 's', slot: 1, node: 'a', state: 'running', wanted: 'running', image: 'web:1', created: now - 9000, since: now - 9000, ...overrides });
const shapes = (...tasks: TaskRow[]): Shape[] => cardsOf(tasks, (id) => nodes[id], now).map((card) => card.shape);

void test('a slot has cards for current, failed and rescheduled tasks', () => {
  const failed = { state: 'failed', wanted: 'shutdown', exit: 1 };
  const gone = { wanted: 'shutdown', node: 'dead' };
  assert.deepEqual(shapes(task({})), ['run']);
  assert.deepEqual(shapes(task({ health: 'starting' })), ['start']);
  assert.deepEqual(shapes(task({ node: 'dead' })), ['lost']);
  assert.deepEqual(shapes(task({ created: now - 5 }), task(gone)), ['run', 'gone']);
  assert.deepEqual(shapes(task({ created: now - retentionSeconds - 5 }), task(gone)), ['run'], 'after five minutes it is forgotten');
  assert.deepEqual(shapes(task({ created: now - 5, node: 'b', image: 'web:2' }), task({ ...failed, state: 'shutdown' })), ['run'], 'an update is no move');
  const loop = [5, 20, 40, 70].map((age) => task({ ...failed, created: now - age, since: now - age + 1 }));
  assert.deepEqual(shapes(task({ created: now - 1, state: 'starting' }), ...loop), ['start', 'fail'], 'a task that fails again and again has one card');
  assert.equal(cardsOf([task({ created: now - 1 }), ...loop], (id) => nodes[id], now)[1]?.failures, 4);
});

void test('a new task is not shown as pending immediately', () => {
  const waiting = { node: '', state: 'pending' };
  assert.deepEqual(shapes(task({ ...waiting, created: now - 1 })), []);
  assert.deepEqual(shapes(task({ ...waiting, created: now - 3 })), ['wait']);
  assert.deepEqual(shapes(task({ ...waiting, created: now - 1, why: { code: 'no-node' } })), ['wait']);
  assert.deepEqual(shapes(task({ ...waiting, created: now - 99, why: { code: 'pause' } })), []);
});

void test('scaling down names the tasks that the managers will stop', () => {
  const all = [task({ id: '1', slot: 1 }), task({ id: '2', slot: 2, node: 'b' }), task({ id: '3', slot: 3 }), task({ id: '4', slot: 4, state: 'starting', node: 'b' })];
  assert.deepEqual(surplusTasks(all, 1).map((item) => item.id), ['4', '3', '2']);
});

const frame = (text: string): number[] => {
  const bytes = new TextEncoder().encode(text);
  return [1, 0, 0, 0, 0, 0, 0, bytes.length, ...bytes];
};

void test('log parsing does not depend on chunk boundaries', () => {
  const ids = 'com.docker.swarm.node.id=n,com.docker.swarm.service.id=s,com.docker.swarm.task.id=t1';
  const bytes = new Uint8Array([...frame(`2026-12-20T13:00:00.5Z ${ids} añejo \u001b[31mrojo\u001b[0m\n`), ...frame(`2026-12-20T13:00:01Z ${ids} \n`)]);
  for (let cut = 1; cut < bytes.length; cut += 1) {
    const reader = new LogReader();
    const lines = [...reader.read(bytes.subarray(0, cut)), ...reader.read(bytes.subarray(cut))];
    assert.deepEqual(lines.map(({ task: by, text }) => [by, text]), [['t1', 'añejo rojo'], ['t1', '']]);
  }
  const terminal = new LogReader('t2').read(new TextEncoder().encode('2026-12-20T13:00:00Z hola\r\n'));
  assert.deepEqual(terminal.map(({ task: by, text }) => [by, text]), [['t2', 'hola']]);
});

void test('log lines are merged by timestamp', () => {
  const line = (key: number, time: string) => ({ key, time, task: '', text: '' });
  assert.deepEqual(mergeLines([line(1, '1'), line(2, '5')], [line(3, '3'), line(4, '6')], 3).map((item) => item.key), [3, 2, 4]);
});

void test('the port and default name of a new service are parsed', () => {
  assert.deepEqual([parsePort('8080:80'), parsePort('80'), parsePort(''), parsePort('0'), parsePort('99999:1'), parsePort('a')], [{ published: 8080, target: 80 }, { published: 80, target: 80 }, null, null, null, null]);
  assert.deepEqual(['nginx', 'r:5000/shop/web:1', 'web@sha256:0'].map(defaultServiceName), ['nginx', 'web', 'web']);
});

void test('constraints are evaluated against a node', () => {
  const ssd: NodeRow = { id: 'a', name: 'nas', state: 'ready', role: 'worker', labels: { disk: 'ssd' } };
  assert.deepEqual(['node.labels.disk==ssd', 'node.labels.disk != ssd', 'node.role==manager', 'engine.labels.x==1'].map((item) => satisfiesConstraint(item, ssd)), [true, false, false, true]);
});

void test('a failed start-first update has recovered while the older task runs', () => {
  const failed = (age: number) => task({ state: 'failed', wanted: 'shutdown', created: now - age, since: now - age });
  assert.equal(cardsOf([failed(5), task({})], (id) => nodes[id], now)[0]?.recovered, true);
  assert.deepEqual(shapes(failed(retentionSeconds + 1), task({})), ['run']);
});

void test('a container in a crash loop is not shown as starting', () => {
  const verdict: Verdict = { Type: 'container', ID: 'c', Name: 'c', State: 'failing', Message: '', Working: 0, Desired: 1 };
  assert.equal(withVerdict({ task: task({}), shape: 'start' }, verdict).shape, 'fail');
  assert.equal(withVerdict({ task: task({}), shape: 'done' }, verdict).shape, 'done');
});

void test('only named local volumes keep their data on a node', () => {
  const volume = (Source: string, DriverConfig = {}) => ({ Type: 'volume', Source, VolumeOptions: { DriverConfig } });
  const Mounts = [volume('data'), volume(''), volume('adopted'), volume('moves', { Name: 'panal' }), volume('nfs', { Options: { device: ':/x' } }), { Type: 'bind', Source: '/srv' }];
  assert.deepEqual(localVolumesOf({ Name: 'db', Mode: {}, TaskTemplate: { ContainerSpec: { Image: 'db', Mounts } } }, new Set(['adopted'])), ['data']);
});

void test('a single replica waits for its volumes and writable bind mounts, unless its label says otherwise', () => {
  const bind = (Source: string, ReadOnly = false) => ({ Type: 'bind', Source, ReadOnly });
  const Mounts = [{ Type: 'volume', Source: 'data' }, bind('/srv'), bind('/media', true), bind('/var/run/docker.sock'), bind('/')];
  const spec = { Name: 'db', Mode: {}, TaskTemplate: { ContainerSpec: { Image: 'db', Mounts } } };
  assert.deepEqual(awaitedDataOf(spec), ['data', '/srv']);
  assert.deepEqual(awaitedDataOf({ ...spec, Labels: { 'panal.volume-affinity': 'preferred' } }), []);
  assert.deepEqual(awaitedDataOf(spec, new Set(['data'])), []);
});

void test('notices keep their positions', () => {
  assert.deepEqual(assignPositions([], ['a', 'b', 'c']), ['a', 'b', 'c']);
  assert.deepEqual(assignPositions(['a', 'b', 'c'], ['d', 'c', 'b']), ['d', 'b', 'c'], 'a new one takes the free place');
  assert.deepEqual(assignPositions(['a', 'b', 'c'], ['b']), [null, 'b']);
  assert.deepEqual(assignPositions([null, 'b'], []), []);
});

void test('commands are split with shell quoting rules', () => {
  assert.deepEqual(splitShellWords(` sh -c 'date; sleep 5'  "a \\"b\\" \\n" c\\ d --x='1 2'"3" '' `), ['sh', '-c', 'date; sleep 5', 'a "b" \\n', 'c d', '--x=1 23', '']);
  assert.equal(splitShellWords("echo 'open"), null);
  const args = ['a b', "it's", '', '$HOME "x"', 'tab\there'];
  assert.deepEqual(splitShellWords(joinShellWords(args)), args);
});

void test('sizes and durations are parsed and formatted', () => {
  assert.deepEqual(['512M', '1.5G', '1,5g', '64 MiB', '4096', 'much', ''].map(parseBytes), [512 * 2 ** 20, 1.5 * 2 ** 30, 1.5 * 2 ** 30, 64 * 2 ** 20, 4096, null, null]);
  assert.deepEqual([0, 4096, 512 * 2 ** 20, 1.5 * 2 ** 30, 1001].map(formatBytes), ['', '4K', '512M', '1.5G', '1001']);
  assert.deepEqual(['10s', '1m30s', '500ms', '5', '2 days', ''].map(parseDuration), [10e9, 90e9, 5e8, 5e9, null, null]);
  assert.deepEqual([0, 90e9, 5e8, 3600e9].map(formatDuration), ['0s', '1m30s', '500ms', '1h']);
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
const context = { isNew: false, networkName: (id: string) => id };

void test('an unchanged form returns the original spec', () => {
  const draft = draftOf(service(spec));
  assert.deepEqual(changedSections(draft), []);
  assert.deepEqual(applyDraft(draft, spec), spec);
});

void test('an edit preserves the options that the form does not show', () => {
  const draft = draftOf(service(spec));
  const mounts = draft.values.mounts.map((mount) => ({ ...mount, isReadOnly: true }));
  const environment = { ...draft.values.environment, text: 'A=2' };
  const secrets = draft.values.secrets.slice(0, 1);
  const networks = [...draft.values.networks, 'n2'];
  const changed = { ...draft, values: { ...draft.values, mounts, environment, secrets, networks } };
  const { ContainerSpec, Networks } = applyDraft(changed, spec).TaskTemplate;
  assert.deepEqual(ContainerSpec.Mounts, [{ ...spec.TaskTemplate.ContainerSpec.Mounts?.[0], ReadOnly: true }]);
  assert.deepEqual(ContainerSpec.Env, ['A=2', 'KEY=one\ntwo']);
  assert.deepEqual(Networks, [{ Target: 'n1', Aliases: ['shop'] }, { Target: 'n2' }]);
  assert.deepEqual(flagsOf(changed, context).now, [
    ['env-add', 'A=2'],
    ['mount-add', 'type=volume,source=data,target=/data,readonly,volume-nocopy=true,volume-driver=nfs,"volume-opt=o=addr=1,rw"'],
    ['network-add', 'n2'],
    ['secret-rm', 'key'], ['secret-add', 'source=key,target=a,uid=7,mode=0400'],
  ]);
});

void test('removing one of two ports with the same target needs a second command', () => {
  const draft = draftOf(service(spec));
  const fewer = { ...draft, values: { ...draft.values, ports: draft.values.ports.slice(1) } };
  assert.deepEqual(flagsOf(fewer, context), { now: [['publish-rm', '80']], later: [['publish-add', '8081:80']] });
});

void test('rebasing a draft keeps both local and concurrent changes', () => {
  const draft = draftOf(service(spec));
  const mine = { ...draft, values: { ...draft.values, labels: { text: 'a=1', multiline: [] } } };
  const theirs = structuredClone(spec);
  theirs.TaskTemplate.ContainerSpec.Image = 'web:2';
  theirs.TaskTemplate.Placement = { Constraints: ['node.role==worker'] };
  const rebased = rebaseDraft(mine, service(theirs));
  assert.deepEqual([rebased.concurrentChanges, changedSections(rebased)], [['placement', ''], ['labels']]);
  assert.deepEqual(applyDraft(rebased, theirs), { ...theirs, Labels: { a: '1' } });
  assert.equal(rebaseDraft(mine, service(structuredClone(spec))).concurrentChanges, undefined, 'only the version changed');
});

void test('an edit of a project sends only its changed files, with the version from which it has started', () => {
  const stored = (Version: string) => ({ Files: [{ Name: 'compose.yaml', Text: Version, Version }, { Name: '.env', Text: 'A=1', Version: 'e' }], Variables: { TAG: '1' } });
  const first = withFiles(stored('v1'), { files: [], variables: { TAG: '', NEW: '', KEY: 'k' } }, [{ Name: 'compose.yaml', Text: 'mine' }]);
  const second = withFiles(stored('v2'), first, [{ Name: 'compose.yaml', Text: 'mine too' }]);
  assert.deepEqual(editOf(stored('v2'), second), { Files: [{ Name: 'compose.yaml', Version: 'v1', Text: 'mine too' }], Variables: { KEY: 'k' }, RemovedVariables: ['TAG'] });
  assert.deepEqual(withFiles(stored('v1'), first, [{ Name: 'compose.yaml', Text: 'v1' }]).files, []);
  assert.equal(editOf({ ...stored('v1'), Exported: true }, emptyDraft).Files?.length, 2, 'a stack needs all files');
});

void test('an upload becomes the Compose file of a new project, unless that has one', () => {
  const names = (draft: typeof emptyDraft) => draft.files.map(({ Name }) => Name);
  const blog = withUploads({}, emptyDraft, [{ Name: 'blog.yml', Text: 'a' }]);
  assert.deepEqual(names(blog), ['compose.yaml']);
  assert.deepEqual(names(withUploads({}, blog, [{ Name: 'prometheus.yml', Text: 'b' }])), ['compose.yaml', 'prometheus.yml']);
  assert.deepEqual(names(withUploads({}, blog, [{ Name: '.env', Text: '' }, { Name: 'docker-compose.yml', Text: 'c' }])), ['compose.yaml', '.env']);
});

void test('the variables of a Compose file are found with their defaults', () => {
  const Text = 'a: ${TAG:-1} $PORT $$HOME $${PATH} ${KEY:?needed}\n  # ${OLD}\nsecrets: {db: {environment: DB}}';
  assert.deepEqual([...mentionedVariables([{ Name: 'compose.yaml', Text }, { Name: 'run.sh', Text: '$X' }])], [['DB', ''], ['TAG', '1'], ['PORT', ''], ['KEY', '']]);
});

void test('a commit links to the web address of its repository', () => {
  const addresses = ['https://git.example.org/me/home.git#main:apps/*', 'git@git.example.org:me/home.git', 'ssh://git@git.example.org:2222/me/home'];
  assert.deepEqual([...new Set(addresses.map((address) => commitUrl(address, 'abc')))], ['https://git.example.org/me/home/commit/abc']);
  assert.deepEqual(['javascript:alert(1)', 'git://example.org/a', 'me@nas:/srv/home.git'].map((address) => commitUrl(address, 'abc')), ['', '', '']);
});
