// A simulated swarm that schedules, replaces and moves tasks much faster than a real one.
import { satisfiesConstraint } from '../src/actions/constraints';
import { type ServiceSpec, hasSameTasks } from '../src/actions/spec';
import type { DataSet } from '../src/projects/project_api';
import { type BackupState, type Change, type NodeRow, type PathState, type Problem, type ServiceRow, type TaskRow, isJob } from '../src/state/rows';
import type { Verdict } from '../src/state/verdict';
import { Images } from './images';
import { rowOfSpec, specOfRow } from './specs';
import { MockResources } from './resources';

/** The time that a task spends in each state, and the delay before a down node's tasks are rescheduled. */
const stepMs = 250;
const nodeDownDelayMs = 800;
const batchMs = 100;

/** The share of a node's memory that tasks can reserve. */
const allocatableShare = 0.9;

/** Tasks with this image tag fail immediately. */
const badTag = 'broken';

type Row = { id: string };

export class World {
  readonly nodes = new Map<string, NodeRow>();
  readonly services = new Map<string, ServiceRow>();
  readonly tasks = new Map<string, TaskRow>();
  /** Overrides for the first change line, such as the marker of an engine outside a swarm. */
  head: Partial<Change> = {};
  /** The images for which registry credentials were requested, in order. */
  readonly logins: string[] = [];
  private readonly specs = new Map<string, ServiceSpec>();
  private readonly previous = new Map<string, ServiceSpec>();
  /** The spec that each task was created from. */
  private readonly taskSpecs = new Map<string, ServiceSpec>();
  readonly images = new Images(this);
  readonly resources = new MockResources((line) => this.emit(line));
  paths: PathState = {};
  /** Verdicts on containers, and those that replace a service's own. */
  verdicts: Verdict[] = [];
  dataSets: DataSet[] = [];
  /** The HTTP status of GET /panal/status. */
  statusCode = 200;
  private problems: Problem[] = [];
  private backup: BackupState = {};
  private readonly listeners = new Set<(line: Change) => void>();
  private readonly dirty = { nodes: new Set<string>(), services: new Set<string>(), tasks: new Set<string>() };
  private readonly gone = { nodes: new Set<string>(), services: new Set<string>(), tasks: new Set<string>() };
  // oxlint-disable-next-line no-unused-private-class-members -- the rule misses reads through ??=
  private timer: NodeJS.Timeout | undefined;
  private count = 0;

  constructor(
    readonly name: string,
    /** A frozen world changes only in response to requests. */
    readonly isFrozen: boolean,
  ) {}

  id(): string {
    this.count += 1;
    return `${this.count.toString(36).padStart(5, '0')}${'k2v9x0c1fq7mzr4u8sn5'}`.slice(0, 25);
  }

  // ---- The change feed

  listen(listener: (line: Change) => void): () => void {
    listener(this.snapshot());
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  setPaths(paths: PathState): void {
    this.paths = paths;
    this.emit({ paths });
  }

  setProblems(problems: Problem[]): void {
    this.problems = problems;
    this.emit({ problems });
  }

  setBackup(backup: BackupState): void {
    this.backup = backup;
    this.emit({ backup });
  }

  private emit(line: Change): void {
    for (const listener of this.listeners) listener(line);
  }

  private snapshot(): Change {
    return {
      all: true,
      now: this.now(),
      me: [...this.nodes.keys()][0] ?? '',
      cluster: { id: 'mock', name: this.name },
      paths: this.paths,
      problems: this.problems,
      backup: this.backup,
      nodes: [...this.nodes.values()],
      services: [...this.services.values()],
      tasks: [...this.tasks.values()],
      ...this.resources.rows(),
      ...this.head,
    };
  }

  now = (): number => Date.now() / 1000;

  touch(kind: keyof World['dirty'], id: string): void {
    this.dirty[kind].add(id);
    this.timer ??= setTimeout(() => this.flush(), batchMs);
  }

  private drop(kind: keyof World['gone'], id: string): void {
    this.gone[kind].add(id);
    this.timer ??= setTimeout(() => this.flush(), batchMs);
  }

  private flush(): void {
    this.timer = undefined;
    const line: Change = { now: this.now() };
    const rows = <T extends Row>(table: Map<string, T>, ids: Set<string>) => [...ids].flatMap((id) => table.get(id) ?? []).map((row) => ({ ...row }));
    for (const task of this.dirty.tasks) {
      const service = this.tasks.get(task)?.service;
      if (service && this.services.has(service)) this.dirty.services.add(service);
    }
    for (const id of this.dirty.services) this.countRunning(id);
    if (this.dirty.nodes.size) line.nodes = rows(this.nodes, this.dirty.nodes);
    if (this.dirty.services.size) line.services = rows(this.services, this.dirty.services);
    if (this.dirty.tasks.size) line.tasks = rows(this.tasks, this.dirty.tasks);
    const gone = Object.entries(this.gone).filter(([, ids]) => ids.size).map(([kind, ids]) => [kind, [...ids]]);
    if (gone.length) line.gone = Object.fromEntries(gone) as NonNullable<Change['gone']>;
    for (const set of [...Object.values(this.dirty), ...Object.values(this.gone)]) set.clear();
    this.emit(line);
  }

  countRunning(id: string): void {
    const service = this.services.get(id);
    if (!service) return;
    service.running = this.activeTasks(id).filter((task) => task.state === 'running' && this.nodes.get(task.node ?? '')?.state === 'ready').length;
  }

  // ---- Tasks

  activeTasks(service: string): TaskRow[] {
    return [...this.tasks.values()].filter((task) => task.service === service && task.wanted === 'running');
  }

  private leastLoadedNode(service: ServiceRow): NodeRow | undefined {
    const load = new Map<string, number>();
    for (const task of this.tasks.values()) if (task.wanted === 'running') load.set(task.node ?? '', (load.get(task.node ?? '') ?? 0) + 1);
    const eligible = [...this.nodes.values()].filter((node) => (node.availability ?? 'active') === 'active' && this.fits(service, node) && this.hasRoom(service, node));
    return eligible.sort((a, b) => (load.get(a.id) ?? 0) - (load.get(b.id) ?? 0))[0];
  }

  private fits(service: ServiceRow, node: NodeRow | undefined): boolean {
    return node?.state === 'ready' && (this.specOf(service).TaskTemplate.Placement?.Constraints ?? []).every((item) => satisfiesConstraint(item, node));
  }

  private hasRoom(service: ServiceRow, node: NodeRow): boolean {
    const reserved = (spec: ServiceSpec | undefined) => spec?.TaskTemplate.Resources?.Reservations?.MemoryBytes ?? 0;
    const local = [...this.tasks.values()].filter((task) => task.node === node.id && task.wanted === 'running');
    return local.reduce((sum, task) => sum + reserved(this.taskSpecs.get(task.id) ?? this.specs.get(task.service)), reserved(this.specOf(service))) <= (node.memory ?? Infinity) * allocatableShare;
  }

  /** Moves tasks off nodes that no longer satisfy their constraints, and schedules pending tasks. */
  reconcile(): void {
    for (const task of [...this.tasks.values()]) {
      const service = this.services.get(task.service);
      if (task.wanted !== 'running' || !service || service.mode === 'global') continue;
      const isWaiting = !task.node;
      if (isWaiting ? !this.leastLoadedNode(service) : this.fits(service, this.nodes.get(task.node ?? '')) || this.nodes.get(task.node ?? '')?.state !== 'ready') continue;
      if (isWaiting) this.removeTask(task);
      else this.shutDown(task);
      this.schedule(service, task.slot ?? 0);
    }
  }

  private shutDown(task: TaskRow): void {
    task.wanted = 'shutdown';
    this.setState(task, 'shutdown');
  }

  schedule(service: ServiceRow, slot: number, onNode?: string): TaskRow {
    const node = onNode && this.fits(service, this.nodes.get(onNode)) ? onNode : this.leastLoadedNode(service)?.id;
    const task: TaskRow = { id: this.id(), service: service.id, slot, state: node ? 'preparing' : 'pending', wanted: 'running', since: this.now(), created: this.now(), image: service.image ?? '', container: this.id() };
    if (node) task.node = node;
    else task.why = this.pendingReason(service);
    this.taskSpecs.set(task.id, this.specOf(service));
    this.tasks.set(task.id, task);
    this.touch('tasks', task.id);
    if (node) this.advanceLater(task, 'starting');
    return task;
  }

  pendingReason(service: ServiceRow): NonNullable<TaskRow['why']> {
    const [constraint] = this.specOf(service).TaskTemplate.Placement?.Constraints ?? [];
    const label = constraint?.replace('node.labels.', '').replace('==', '=') ?? 'disk=ssd';
    const nodes = [...this.nodes.values()].map((node) => {
      if (node.state !== 'ready') return { node: node.id, reason: 'down' };
      const [key = '', value] = label.split('=');
      if (node.labels?.[key] !== value) return { node: node.id, reason: 'constraint', what: `node.labels.${key}==${value}` };
      return { node: node.id, reason: 'memory', free: 1.1 * 2 ** 30, needed: 2 * 2 ** 30 };
    });
    const other = [...this.nodes.values()].find((node) => node.state === 'ready' && !node.labels);
    return { code: 'no-node', nodes, help: [{ command: `docker node update --label-add ${label} ${other?.name}` }, { command: `docker service update --reserve-memory 1g ${service.name}` }] };
  }

  private advanceLater(task: TaskRow, state: string): void {
    setTimeout(() => {
      if (task.wanted !== 'running' || !this.tasks.has(task.id) || this.nodes.get(task.node ?? '')?.state !== 'ready') return;
      const isBad = task.image?.endsWith(`:${badTag}`) ?? false;
      if (state === 'running' && isBad) return this.fail(task, 1);
      this.setState(task, state);
      if (state === 'starting') this.advanceLater(task, 'running');
      else if (isJob(this.services.get(task.service)?.mode)) setTimeout(() => this.complete(task), stepMs);
      return undefined;
    }, stepMs);
  }

  /** Completes a job's task, and starts another until the job has enough completions. */
  private complete(task: TaskRow): void {
    const job = this.services.get(task.service);
    if (!job || task.state !== 'running') return;
    task.wanted = 'complete';
    this.setState(task, 'complete');
    job.completed = (job.completed ?? 0) + 1;
    const next = (task.slot ?? 0) + (job.wanted ?? 0);
    if (job.mode === 'replicated-job' && next <= (job.total ?? 0)) this.schedule(job, next);
  }

  setState(task: TaskRow, state: string): void {
    task.state = state;
    task.since = this.now();
    this.touch('tasks', task.id);
  }

  fail(task: TaskRow, exit: number, error = `task: non-zero exit (${exit})`): void {
    Object.assign(task, { exit, error, wanted: 'shutdown' });
    this.setState(task, 'failed');
    const service = this.services.get(task.service);
    const update = service?.update;
    if (update && update.state === 'updating' && (task.created ?? 0) >= (update.started ?? 0)) {
      Object.assign(update, { state: 'paused', failed: (update.failed ?? 0) + 1, completed: this.now(), message: `update paused due to failure or early termination of task ${task.id}` });
      this.touch('services', service.id);
    }
    if (service) setTimeout(() => this.services.has(service.id) && this.schedule(service, task.slot ?? 0, service.mode === 'global' ? task.node : undefined), stepMs * 2);
  }

  // ---- User actions

  /** Returns the service's spec with its current replica count. */
  specOf(service: ServiceRow): ServiceSpec {
    const spec = this.specs.get(service.id) ?? specOfRow(service);
    if (spec.Mode.Replicated) spec.Mode.Replicated = { Replicas: service.wanted ?? 0 };
    this.specs.set(service.id, spec);
    return spec;
  }

  previousOf = (service: ServiceRow): ServiceSpec | undefined => this.previous.get(service.id);

  create(row: Omit<ServiceRow, 'id' | 'created' | 'index'>, spec = specOfRow(row)): ServiceRow {
    const service: ServiceRow = { ...row, id: this.id(), created: this.now(), updated: this.now(), index: this.count };
    this.services.set(service.id, service);
    this.specs.set(service.id, spec);
    this.touch('services', service.id);
    if (service.mode.startsWith('global')) for (const node of this.nodes.keys()) this.schedule(service, 0, node);
    else for (let slot = 1; slot <= (service.wanted ?? 0); slot += 1) this.schedule(service, slot);
    return service;
  }

  remove(id: string): void {
    for (const task of [...this.tasks.values()]) if (task.service === id) this.removeTask(task);
    this.services.delete(id);
    this.drop('services', id);
  }

  private removeTask(task: TaskRow): void {
    task.wanted = 'remove';
    this.tasks.delete(task.id);
    this.drop('tasks', task.id);
  }

  scale(service: ServiceRow, wanted: number): void {
    const before = service.wanted ?? 0;
    service.wanted = wanted;
    service.index = (service.index ?? 0) + 1;
    this.touch('services', service.id);
    for (let slot = before + 1; slot <= wanted; slot += 1) this.schedule(service, slot);
    for (const task of this.activeTasks(service.id)) if ((task.slot ?? 0) > wanted) this.removeTask(task);
  }

  update(service: ServiceRow, image: string): void {
    const spec = structuredClone(this.specOf(service));
    spec.TaskTemplate.ContainerSpec.Image = image;
    this.change(service, spec);
  }

  rollback(service: ServiceRow): void {
    const before = this.previous.get(service.id);
    if (before) this.change(service, before, 'rollback_started');
  }

  /**
   * Applies a new spec. Tasks are replaced if their template changed, and otherwise move only if they violate the new
   * constraints.
   */
  change(service: ServiceRow, next: ServiceSpec, state = 'updating'): void {
    const before = structuredClone(this.specOf(service));
    const imageBefore = service.image ?? '';
    for (const task of this.activeTasks(service.id)) {
      if (!this.taskSpecs.has(task.id)) this.taskSpecs.set(task.id, { ...before, TaskTemplate: { ...before.TaskTemplate, ContainerSpec: { ...before.TaskTemplate.ContainerSpec, Image: task.image ?? '' } } });
    }
    this.previous.set(service.id, before);
    const { mode: _, ...row } = rowOfSpec(next);
    Object.assign(service, row, { previous: true, index: (service.index ?? 0) + 1, updated: this.now() });
    this.specs.set(service.id, next);
    this.touch('services', service.id);
    const replicas = next.Mode.Replicated?.Replicas;
    if (replicas !== undefined && replicas !== service.wanted) this.scale(service, replicas);
    if (hasSameTasks(before, next) && state === 'updating') {
      delete service.update;
      return this.reconcile();
    }
    service.update = { state, started: this.now(), done: 0, failed: 0, total: service.wanted ?? 0, image_before: imageBefore };
    return this.updateStep(service, service.update.started ?? 0);
  }

  /** Replaces the next batch of tasks once the previous batch is running. */
  private updateStep(service: ServiceRow, started: number): void {
    const { update } = service;
    if (!update || update.started !== started || !['updating', 'rollback_started'].includes(update.state ?? '')) return;
    const spec = this.specOf(service);
    const { Parallelism = 1, Order } = spec.UpdateConfig ?? {};
    const tasks = this.activeTasks(service.id);
    const isNew = (task: TaskRow) => hasSameTasks(this.taskSpecs.get(task.id) ?? spec, spec) && (!task.node || this.fits(service, this.nodes.get(task.node)));
    const updated = tasks.filter(isNew);
    const position = ({ slot, node }: TaskRow) => (service.mode === 'global' ? node : slot);
    const replaced = tasks.filter((task) => !isNew(task) && updated.some((item) => position(item) === position(task) && item.state === 'running'));
    for (const task of replaced) this.shutDown(task); // start-first order
    update.done = updated.filter((task) => task.state === 'running').length;
    this.touch('services', service.id);
    const next = tasks.filter((task) => !isNew(task) && !replaced.includes(task)).slice(0, Parallelism || tasks.length);
    if (updated.every((task) => task.state === 'running')) {
      if (!next.length) {
        Object.assign(update, { state: update.state === 'updating' ? 'completed' : 'rollback_completed', completed: this.now() });
        return;
      }
      for (const task of next) {
        if (Order !== 'start-first') this.shutDown(task);
        this.schedule(service, task.slot ?? 0, task.node);
      }
    }
    setTimeout(() => this.updateStep(service, started), stepMs);
  }

  removeNode(node: NodeRow): void {
    this.nodes.delete(node.id);
    this.drop('nodes', node.id);
  }

  availability(node: NodeRow, availability: 'active' | 'pause' | 'drain'): void {
    node.availability = availability;
    this.touch('nodes', node.id);
    if (availability === 'drain') this.evacuate(node);
  }

  power(node: NodeRow, on: boolean): void {
    node.state = on ? 'ready' : 'down';
    node.since = this.now();
    this.touch('nodes', node.id);
    for (const task of this.tasks.values()) if (task.node === node.id) this.touch('services', task.service);
    if (!on) setTimeout(() => node.state === 'down' && this.evacuate(node), nodeDownDelayMs);
  }

  private evacuate(node: NodeRow): void {
    for (const task of [...this.tasks.values()]) {
      const service = this.services.get(task.service);
      if (task.node !== node.id || task.wanted !== 'running' || !service || service.mode === 'global') continue;
      task.wanted = 'shutdown';
      if (node.state === 'ready') this.setState(task, 'shutdown');
      else this.touch('tasks', task.id);
      this.schedule(service, task.slot ?? 0);
    }
  }
}
