// The client-side state of a cluster, updated row by row from the change feed. Each node's cards are a separate signal,
// so a change renders only the nodes that it affects.
import { type ReadonlySignal, type Signal, batch, computed, effect, signal, untracked } from '@preact/signals';
import type { ApiClient } from '../api/client';
import { Rights } from '../api/rights';
import { isViewer } from '../api/session';
import { Feed } from '../api/feed';
import { type Card, cardsOf, nextVisibleAt, withVerdict } from './cards';
import { now, setClock, tick } from './clock';
import { type ClusterEvent, isTransient, cardEvents, nodeEvents, serviceEvents, taskEvents, mergeEvents } from './events';
import type { BackupState, Change, NetworkRow, NodeRow, PathState, Problem, SecretRow, ServiceRow, TaskRow, VolumeRow } from './rows';
import { Status, poll, readVerdicts } from './status';
import { type StatusReport, type Verdict, rowsOfContainer } from './verdict';

export interface ClusterInfo {
  name: string;
  /** The ID of the connected node. */
  me: string;
  /** For 'none' and 'worker', the rows describe only the connected node. */
  swarm: 'manager' | 'none' | 'worker';
  managers: readonly string[];
}

interface Column {
  cards: Map<string, Card>;
  shown: Signal<readonly Card[]>;
}

const rightsRetryMs = 2000;

/** The number of service colors. */
export const hueCount = 12;

const slotOf = (task: TaskRow): string => `${task.service}/${task.slot ?? task.node ?? ''}`;
const byName = (a: { name: string }, b: { name: string }): number =>
  a.name.localeCompare(b.name, 'en', { numeric: true }) || (a.name < b.name ? -1 : 1);

export function shortNames(services: readonly ServiceRow[]): Map<string, string> {
  const bare = ({ name, stack }: ServiceRow) => (stack && name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name);
  const count = new Map<string, number>();
  for (const service of services) count.set(bare(service), (count.get(bare(service)) ?? 0) + 1);
  return new Map(services.map((service) => [service.id, count.get(bare(service)) === 1 ? bare(service) : service.name]));
}

export class Cluster {
  /** Null until the first snapshot arrives. */
  readonly info = signal<ClusterInfo | null>(null);
  readonly nodes = signal<readonly NodeRow[]>([]);
  readonly services = signal<readonly ServiceRow[]>([]);
  readonly networks = signal<readonly NetworkRow[]>([]);
  readonly volumes = signal<readonly VolumeRow[]>([]);
  readonly secrets = signal<readonly SecretRow[]>([]);
  readonly configs = signal<readonly SecretRow[]>([]);
  readonly paths = signal<PathState>({});
  readonly backup = signal<BackupState>({});
  readonly problems = signal<readonly Problem[]>([]);
  /** Service names without their stack prefix, where that is unambiguous. Cards have little room. */
  readonly shortNames = signal<ReadonlyMap<string, string>>(new Map());
  readonly events = signal<readonly ClusterEvent[]>([]);
  /** Incremented whenever any card changes. */
  readonly cardsVersion = signal(0);
  /** Listeners that run before a change is rendered, so that animations can measure the old positions. */
  readonly beforeChange = new Set<() => void>();
  readonly feed: Feed<Change>;
  readonly rights = new Rights();
  readonly status = new Status();

  private readonly nodeRows = new Map<string, NodeRow>();
  private readonly serviceRows = new Map<string, ServiceRow>();
  /** The verdicts that the cards of containers reflect, and the rows that stand for those containers on a manager. */
  private containerVerdicts = new Map<string, Verdict>();
  private readonly containerRows = new Map<string, ServiceRow>();
  private readonly taskRows = new Map<string, TaskRow>();
  private readonly slots = new Map<string, { tasks: Map<string, TaskRow>; cards: Card[] }>();
  private readonly columns = new Map<string, Column>();
  private readonly ranks = new Map<string, number>(); // creation order, which keeps service colors stable
  private readonly refreshTimes = new Map<string, number>(); // when each slot's cards expire
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(readonly engine: ApiClient) {
    this.feed = new Feed<Change>(engine, '/panal/changes', (change) => this.apply(change));
    // A change of the user's rights also ends the feed.
    this.feed.live.subscribe((isLive) => { if (isLive) void this.loadRights(); });
  }

  private async loadRights(): Promise<void> {
    while (!await this.rights.load(this.engine) && this.feed.live.peek()) await new Promise((resolve) => setTimeout(resolve, rightsRetryMs));
  }

  /** Keeps `status` up to date until the returned function is called. A new connection may reach an upgraded daemon. */
  watchStatus(): () => void {
    const mode = computed(() => (!this.feed.live.value || !this.rights.isLoaded ? 'wait' : isViewer || this.rights.has('overview') ? 'status' : 'verdicts'));
    const update = (...change: Parameters<Status['set']>) => untracked(() => batch(() => {
      this.status.set(...change);
      this.applyContainers();
    }));
    return effect(() => {
      if (mode.value === 'verdicts') return poll((timeout) => readVerdicts(this.engine, this.services.peek(), timeout), update);
      return mode.value === 'status' ? poll((timeout) => this.engine.get<StatusReport>('/panal/status', timeout), update) : undefined;
    });
  }

  stop(): void {
    this.feed.stop();
    clearTimeout(this.timer);
  }

  // Lookups do not subscribe to changes, so that a card is not rendered again for every service update. A component
  // that shows more than a name must also read `nodes` or `services`.
  node(id: string | undefined): NodeRow | undefined {
    return id ? this.nodeRows.get(id) : undefined;
  }

  service(id: string | undefined): ServiceRow | undefined {
    return id ? this.serviceRows.get(id) ?? this.containerRows.get(id) : undefined;
  }

  /** Finds a node by the ID or name in an address, or by 'self'. It subscribes to changes. */
  findNode(reference: string): NodeRow | undefined {
    const id = reference === 'self' ? this.info.value?.me : reference;
    return this.nodes.value.find((node) => node.id === id) ?? this.nodes.value.find((node) => node.name === reference);
  }

  isLocal(node: string | undefined): boolean {
    return !node || node === this.info.peek()?.me;
  }

  /** Returns the path that runs a request of Docker's API on `node`. */
  pathOn(node: string | undefined, path: string): string {
    return this.isLocal(node) ? path : `/panal/nodes/${encodeURIComponent(node ?? '')}/engine${path}`;
  }

  /** Whether this is a container on another node. */
  isRemote(service: ServiceRow | undefined): boolean {
    return !this.isLocal(service?.node);
  }

  /** Falls back to the short ID for a node that has been removed. */
  nodeName(id: string | undefined): string {
    return this.node(id)?.name ?? (id ?? '').slice(0, 12);
  }

  /** Returns a name such as "web.3", only the service's name for a global service, or a Compose container's own name. */
  taskName(task: TaskRow): string {
    const { name = task.service.slice(0, 12), mode, stack } = this.service(task.service) ?? {};
    if (mode === 'container' && stack) return this.status.verdicts.value.get(task.id)?.Name ?? `${stack}-${name}-${task.slot ?? 1}`;
    return task.slot ? `${name}.${task.slot}` : name;
  }

  rank(service: string): number {
    return this.ranks.get(service) ?? 0;
  }

  hue(service: string): number {
    return this.rank(service) % hueCount;
  }

  /** Returns the cards on a node, or the unassigned cards for ''. */
  cardsOn(node: string): ReadonlySignal<readonly Card[]> {
    return this.column(node).shown;
  }

  *allCards(): Iterable<Card> {
    for (const slot of this.slots.values()) yield* slot.cards;
  }

  /** Returns the cards of a service by slot. It subscribes to changes. */
  cardsOf(service: string): Card[] {
    void this.cardsVersion.value;
    return [...this.allCards()].filter((card) => card.task.service === service).sort((a, b) => this.compare(a, b));
  }

  /** Returns all tasks of a service, including finished ones, by slot and then newest first. */
  tasksOf(service: string): TaskRow[] {
    const out = [...this.taskRows.values()].filter((task) => task.service === service);
    return out.sort((a, b) => (a.slot ?? 0) - (b.slot ?? 0) || (b.created ?? 0) - (a.created ?? 0));
  }

  task(id: string): TaskRow | undefined {
    return this.taskRows.get(id);
  }

  apply(change: Change): void {
    if (change.now) setClock(change.now);
    if (!change.all && !Object.keys(change).some((key) => key !== 'now')) return;
    for (const listener of this.beforeChange) listener();
    batch(() => {
      const events: ClusterEvent[] = [];
      const dirtySlots = new Set<string>();
      if (change.all) this.reset(dirtySlots);
      this.applyInfo(change);
      this.applyServices(change, events, dirtySlots);
      this.applyNodes(change, events, dirtySlots);
      this.applyTasks(change, events, dirtySlots);
      this.applyResources(change);
      if (change.paths || change.all) this.paths.value = change.paths ?? {};
      if (change.backup || change.all) this.backup.value = change.backup ?? {};
      if (change.problems) this.problems.value = change.problems;
      events.push(...this.refresh(dirtySlots));
      if (change.all) this.applyContainers();
      const before = this.events.value;
      if (events.length) this.events.value = mergeEvents(change.all ? before.filter(isTransient) : before, events);
    });
  }

  private reset(dirtySlots: Set<string>): void {
    for (const slot of this.slots.keys()) dirtySlots.add(slot);
    for (const slot of this.slots.values()) slot.tasks.clear();
    for (const rows of [this.nodeRows, this.serviceRows, this.taskRows, this.containerRows, this.containerVerdicts]) rows.clear();
  }

  /** Brings the cards of containers up to date with the status. It touches only those whose verdict has changed. */
  private applyContainers(): void {
    const before = this.containerVerdicts;
    const after = new Map([...this.status.verdicts.value].filter(([, { Type }]) => Type === 'container'));
    const changed = [...after.values()].filter((verdict) => JSON.stringify(verdict) !== JSON.stringify(before.get(verdict.ID)));
    const gone = [...before.keys()].filter((id) => !after.has(id));
    this.containerVerdicts = after;
    const dirtySlots = new Set<string>();
    if (this.info.value?.swarm === 'manager') {
      const rows = changed.map(rowsOfContainer);
      for (const [service] of rows) {
        this.containerRows.set(service.id, service);
        if (!this.ranks.has(service.id)) this.ranks.set(service.id, this.ranks.size);
      }
      for (const id of gone) this.containerRows.delete(id);
      this.applyTasks({ tasks: rows.map(([, task]) => task), gone: { tasks: gone } }, [], dirtySlots);
    }
    for (const id of [...changed.map(({ ID }) => ID), ...gone]) {
      const task = this.taskRows.get(id);
      if (task) dirtySlots.add(slotOf(task));
    }
    if (!dirtySlots.size) return;
    for (const listener of this.beforeChange) listener();
    this.refresh(dirtySlots);
  }

  private applyInfo(change: Change): void {
    if (!change.cluster && !change.me && !change.swarm && !change.all) return;
    const before = this.info.value;
    this.info.value = {
      name: change.cluster?.name ?? before?.name ?? '',
      me: change.me ?? before?.me ?? '',
      swarm: change.swarm ?? (change.all ? 'manager' : before?.swarm ?? 'manager'),
      managers: change.managers ?? before?.managers ?? [],
    };
  }

  private applyServices(change: Change, events: ClusterEvent[], dirtySlots: Set<string>): void {
    const rows = [...(change.services ?? [])].sort((a, b) => (a.created ?? 0) - (b.created ?? 0) || byName(a, b));
    const changedIds = new Set<string>(); // Cards show their version during an update.
    for (const row of rows) {
      const before = this.serviceRows.get(row.id);
      events.push(...serviceEvents(now.value, row, before));
      if (before && before.update?.state !== row.update?.state) changedIds.add(row.id);
      this.serviceRows.set(row.id, row);
      if (!this.ranks.has(row.id)) this.ranks.set(row.id, this.ranks.size);
    }
    if (changedIds.size) for (const task of this.taskRows.values()) if (changedIds.has(task.service)) dirtySlots.add(slotOf(task));
    for (const id of change.gone?.services ?? []) this.serviceRows.delete(id);
    if (!rows.length && !change.gone?.services?.length && !change.all) return;
    this.services.value = [...this.serviceRows.values()].sort((a, b) => this.rank(a.id) - this.rank(b.id));
    const short = shortNames(this.services.value);
    const previous = this.shortNames.value;
    if (short.size !== previous.size || [...short].some(([id, name]) => previous.get(id) !== name)) this.shortNames.value = short;
  }

  private applyNodes(change: Change, events: ClusterEvent[], dirtySlots: Set<string>): void {
    const changedIds = new Set<string>(change.gone?.nodes);
    for (const row of change.nodes ?? []) {
      row.name ??= row.id.slice(0, 12); // A node that has just joined has no name yet.
      const before = this.nodeRows.get(row.id);
      events.push(...nodeEvents(now.value, row, before));
      if (before?.state !== row.state) changedIds.add(row.id);
      this.nodeRows.set(row.id, row);
    }
    for (const id of change.gone?.nodes ?? []) this.nodeRows.delete(id);
    if (!change.nodes?.length && !change.gone?.nodes?.length && !change.all) return;
    for (const task of this.taskRows.values()) if (task.node && changedIds.has(task.node)) dirtySlots.add(slotOf(task));
    const isManager = (node: NodeRow) => (node.role === 'manager' ? 0 : 1);
    this.nodes.value = [...this.nodeRows.values()].sort((a, b) => isManager(a) - isManager(b) || byName(a, b));
  }

  private applyTasks(change: Change, events: ClusterEvent[], dirtySlots: Set<string>): void {
    const remove = (task: TaskRow) => {
      this.slots.get(slotOf(task))?.tasks.delete(task.id);
      dirtySlots.add(slotOf(task));
    };
    for (const row of change.tasks ?? []) {
      const before = this.taskRows.get(row.id);
      events.push(...taskEvents(row, before));
      if (before && slotOf(before) !== slotOf(row)) remove(before);
      this.taskRows.set(row.id, row);
      const name = slotOf(row);
      const slot = this.slots.get(name) ?? { tasks: new Map<string, TaskRow>(), cards: [] };
      slot.tasks.set(row.id, row);
      this.slots.set(name, slot);
      dirtySlots.add(name);
    }
    for (const id of change.gone?.tasks ?? []) {
      const task = this.taskRows.get(id);
      this.taskRows.delete(id);
      if (task) remove(task);
    }
  }

  private applyResources(change: Change): void {
    const patch = <Row extends { id?: string; name: string; node?: string }>(
      table: Signal<readonly Row[]>,
      rows: Row[] | undefined,
      gone: string[] | undefined,
    ) => {
      if (!rows?.length && !gone?.length && !change.all) return;
      const key = (row: Row) => row.id ?? `${row.node ?? ''}/${row.name}`;
      const next = new Map((change.all ? [] : table.value).map((row) => [key(row), row]));
      for (const row of rows ?? []) next.set(key(row), row);
      for (const id of gone ?? []) next.delete(id);
      table.value = [...next.values()].sort(byName);
    };
    patch(this.networks, change.networks, change.gone?.networks);
    patch(this.volumes, change.volumes, change.gone?.volumes);
    patch(this.secrets, change.secrets, change.gone?.secrets);
    patch(this.configs, change.configs, change.gone?.configs);
  }

  private column(node: string): Column {
    let column = this.columns.get(node);
    if (!column) {
      column = { cards: new Map(), shown: signal([]) };
      this.columns.set(node, column);
    }
    return column;
  }

  /** Rebuilds the cards of these slots, and updates only the columns that had or now have one of them. */
  private refresh(dirtySlots: ReadonlySet<string>): ClusterEvent[] {
    const time = now.value;
    const events: ClusterEvent[] = [];
    const changed = new Set<Column>();
    for (const name of dirtySlots) {
      const slot = this.slots.get(name);
      if (!slot) continue;
      const had = new Set(slot.cards.map((card) => `${card.task.id} ${card.shape}`));
      for (const card of slot.cards) {
        const column = this.column(card.task.node ?? '');
        column.cards.delete(card.task.id);
        changed.add(column);
      }
      const tasks = [...slot.tasks.values()].sort((a, b) => (b.created ?? 0) - (a.created ?? 0));
      slot.cards = cardsOf(tasks, (id) => this.nodeRows.get(id), time).map((card) => withVerdict(card, this.containerVerdicts.get(card.task.id)));
      for (const card of slot.cards) {
        const column = this.column(card.task.node ?? '');
        column.cards.set(card.task.id, card);
        changed.add(column);
        if (!had.has(`${card.task.id} ${card.shape}`)) events.push(...cardEvents(card));
      }
      this.setRefreshTime(name, [nextVisibleAt(tasks, time), ...slot.cards.map((card) => card.until)]);
      if (!tasks.length) this.slots.delete(name);
    }
    for (const column of changed) column.shown.value = [...column.cards.values()].sort((a, b) => this.compare(a, b));
    if (changed.size) this.cardsVersion.value += 1;
    this.scheduleRefresh();
    return events;
  }

  private compare(a: Card, b: Card): number {
    const first = a.task;
    const second = b.task;
    return this.rank(first.service) - this.rank(second.service) || (first.slot ?? 0) - (second.slot ?? 0)
      || (first.created ?? 0) - (second.created ?? 0) || (first.id < second.id ? -1 : 1);
  }

  private setRefreshTime(slot: string, times: (number | undefined)[]): void {
    const next = Math.min(...times.map((time) => time ?? Infinity));
    if (next === Infinity) this.refreshTimes.delete(slot);
    else this.refreshTimes.set(slot, next);
  }

  private scheduleRefresh(): void {
    clearTimeout(this.timer);
    if (!this.refreshTimes.size) return;
    const seconds = Math.min(...this.refreshTimes.values()) - now.value;
    this.timer = setTimeout(() => this.refreshDueSlots(), Math.max(seconds, 0.2) * 1000 + 50);
  }

  private refreshDueSlots(): void {
    tick();
    const due = [...this.refreshTimes].filter(([, when]) => when <= now.value).map(([slot]) => slot);
    for (const listener of this.beforeChange) listener();
    batch(() => this.refresh(new Set(due)));
  }
}
