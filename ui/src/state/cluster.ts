// One cluster as its engine tells of it: tables that are patched row by row, and what the page shows of them. A view that
// reads one node's cards is drawn again only when these change, whatever else happens in the cluster.
import { type ReadonlySignal, type Signal, batch, signal } from '@preact/signals';
import type { Engine } from '../api/client';
import { Feed } from '../api/feed';
import { type Card, cardsOf, firstLook } from './cards';
import { now, setClock, tick } from './clock';
import { type Happening, isOnlyWitnessed, ofCard, ofNode, ofService, ofTask, withAdded } from './events';
import type { Change, NetworkRow, NodeRow, SecretRow, ServiceRow, TaskRow, VolumeRow } from './rows';

export interface About {
  name: string;
  /** The node whose engine this is. */
  me: string;
  /** 'none' and 'worker': what follows is this engine alone. */
  swarm: 'manager' | 'none' | 'worker';
  managers: readonly string[];
}

interface Column {
  cards: Map<string, Card>;
  shown: Signal<readonly Card[]>;
}

/** Colours repeat after these. */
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
  /** null until the engine has told the whole. */
  readonly about = signal<About | null>(null);
  readonly nodes = signal<readonly NodeRow[]>([]);
  readonly services = signal<readonly ServiceRow[]>([]);
  readonly networks = signal<readonly NetworkRow[]>([]);
  readonly volumes = signal<readonly VolumeRow[]>([]);
  readonly secrets = signal<readonly SecretRow[]>([]);
  readonly configs = signal<readonly SecretRow[]>([]);
  /** Without their stack's name before them, where that leaves no doubt: cards are narrow. */
  readonly shortNames = signal<ReadonlyMap<string, string>>(new Map());
  readonly happenings = signal<readonly Happening[]>([]);
  /** Another number after each change of any card. */
  readonly beat = signal(0);
  /** Called before the page is drawn again: cards are asked where they stand, so that they can glide. */
  readonly beforeChange = new Set<() => void>();
  readonly feed: Feed<Change>;

  private readonly nodeRows = new Map<string, NodeRow>();
  private readonly serviceRows = new Map<string, ServiceRow>();
  private readonly taskRows = new Map<string, TaskRow>();
  private readonly slots = new Map<string, { tasks: Map<string, TaskRow>; cards: Card[] }>();
  private readonly columns = new Map<string, Column>();
  private readonly ranks = new Map<string, number>(); // of services, by creation: one that is new recolours no other
  private readonly wakes = new Map<string, number>(); // slots that change with time alone
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(readonly engine: Engine) {
    this.feed = new Feed<Change>(engine, '/panal/changes', (change) => this.apply(change));
  }

  stop(): void {
    this.feed.stop();
    clearTimeout(this.timer);
  }

  // Looking one up subscribes to nothing, so that a card is not drawn again with every change of any service. Who shows
  // more of a row than its name reads `nodes` or `services`, too.
  node(id: string | undefined): NodeRow | undefined {
    return id ? this.nodeRows.get(id) : undefined;
  }

  service(id: string | undefined): ServiceRow | undefined {
    return id ? this.serviceRows.get(id) : undefined;
  }

  /** The name of a node that may be gone by now. */
  nodeName(id: string | undefined): string {
    return this.node(id)?.name ?? (id ?? '').slice(0, 12);
  }

  /** "web.3"; of a global service its name alone. */
  taskName(task: TaskRow): string {
    const name = this.service(task.service)?.name ?? task.service.slice(0, 12);
    return task.slot ? `${name}.${task.slot}` : name;
  }

  rank(service: string): number {
    return this.ranks.get(service) ?? 0;
  }

  hue(service: string): number {
    return this.rank(service) % hueCount;
  }

  /** The cards in a node's column; of '' those without a node. */
  cardsOn(node: string): ReadonlySignal<readonly Card[]> {
    return this.column(node).shown;
  }

  *allCards(): Iterable<Card> {
    for (const slot of this.slots.values()) yield* slot.cards;
  }

  /** All that are known, also ended ones; the latest of each slot first. */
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
    for (const look of this.beforeChange) look();
    batch(() => {
      const happened: Happening[] = [];
      const touched = new Set<string>();
      if (change.all) this.forget(touched);
      this.takeHead(change);
      this.takeServices(change, happened, touched);
      this.takeNodes(change, happened, touched);
      this.takeTasks(change, happened, touched);
      this.takeRest(change);
      happened.push(...this.refresh(touched));
      const before = this.happenings.value;
      if (happened.length) this.happenings.value = withAdded(change.all ? before.filter(isOnlyWitnessed) : before, happened);
    });
  }

  private forget(touched: Set<string>): void {
    for (const slot of this.slots.keys()) touched.add(slot);
    for (const slot of this.slots.values()) slot.tasks.clear();
    for (const rows of [this.nodeRows, this.serviceRows, this.taskRows]) rows.clear();
  }

  private takeHead(change: Change): void {
    if (!change.cluster && !change.me && !change.swarm && !change.all) return;
    const before = this.about.value;
    this.about.value = {
      name: change.cluster?.name ?? before?.name ?? '',
      me: change.me ?? before?.me ?? '',
      swarm: change.swarm ?? (change.all ? 'manager' : before?.swarm ?? 'manager'),
      managers: change.managers ?? before?.managers ?? [],
    };
  }

  private takeServices(change: Change, happened: Happening[], touched: Set<string>): void {
    const rows = [...(change.services ?? [])].sort((a, b) => (a.created ?? 0) - (b.created ?? 0) || byName(a, b));
    const turned = new Set<string>(); // cards say which version they are while an update runs
    for (const row of rows) {
      const before = this.serviceRows.get(row.id);
      happened.push(...ofService(now.value, row, before));
      if (before && before.update?.state !== row.update?.state) turned.add(row.id);
      this.serviceRows.set(row.id, row);
      if (!this.ranks.has(row.id)) this.ranks.set(row.id, this.ranks.size);
    }
    if (turned.size) for (const task of this.taskRows.values()) if (turned.has(task.service)) touched.add(slotOf(task));
    for (const id of change.gone?.services ?? []) this.serviceRows.delete(id);
    if (!rows.length && !change.gone?.services?.length && !change.all) return;
    this.services.value = [...this.serviceRows.values()].sort((a, b) => this.rank(a.id) - this.rank(b.id));
    const short = shortNames(this.services.value);
    const known = this.shortNames.value;
    if (short.size !== known.size || [...short].some(([id, name]) => known.get(id) !== name)) this.shortNames.value = short;
  }

  private takeNodes(change: Change, happened: Happening[], touched: Set<string>): void {
    const turned = new Set<string>(change.gone?.nodes);
    for (const row of change.nodes ?? []) {
      row.name ??= row.id.slice(0, 12); // a machine that has just joined has not told its name yet
      const before = this.nodeRows.get(row.id);
      happened.push(...ofNode(now.value, row, before));
      if (before?.state !== row.state) turned.add(row.id);
      this.nodeRows.set(row.id, row);
    }
    for (const id of change.gone?.nodes ?? []) this.nodeRows.delete(id);
    if (!change.nodes?.length && !change.gone?.nodes?.length && !change.all) return;
    for (const task of this.taskRows.values()) if (task.node && turned.has(task.node)) touched.add(slotOf(task));
    const isManager = (node: NodeRow) => (node.role === 'manager' ? 0 : 1);
    this.nodes.value = [...this.nodeRows.values()].sort((a, b) => isManager(a) - isManager(b) || byName(a, b));
  }

  private takeTasks(change: Change, happened: Happening[], touched: Set<string>): void {
    const remove = (task: TaskRow) => {
      this.slots.get(slotOf(task))?.tasks.delete(task.id);
      touched.add(slotOf(task));
    };
    for (const row of change.tasks ?? []) {
      const before = this.taskRows.get(row.id);
      happened.push(...ofTask(row, before));
      if (before && slotOf(before) !== slotOf(row)) remove(before);
      this.taskRows.set(row.id, row);
      const name = slotOf(row);
      const slot = this.slots.get(name) ?? { tasks: new Map<string, TaskRow>(), cards: [] };
      slot.tasks.set(row.id, row);
      this.slots.set(name, slot);
      touched.add(name);
    }
    for (const id of change.gone?.tasks ?? []) {
      const task = this.taskRows.get(id);
      this.taskRows.delete(id);
      if (task) remove(task);
    }
  }

  private takeRest(change: Change): void {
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

  /** Makes the cards of these slots anew, and only the columns that had or have one of them. */
  private refresh(touched: ReadonlySet<string>): Happening[] {
    const time = now.value;
    const happened: Happening[] = [];
    const changed = new Set<Column>();
    for (const name of touched) {
      const slot = this.slots.get(name);
      if (!slot) continue;
      const had = new Set(slot.cards.map((card) => `${card.task.id} ${card.shape}`));
      for (const card of slot.cards) {
        const column = this.column(card.task.node ?? '');
        column.cards.delete(card.task.id);
        changed.add(column);
      }
      const tasks = [...slot.tasks.values()].sort((a, b) => (b.created ?? 0) - (a.created ?? 0));
      slot.cards = cardsOf(tasks, (id) => this.nodeRows.get(id), time);
      for (const card of slot.cards) {
        const column = this.column(card.task.node ?? '');
        column.cards.set(card.task.id, card);
        changed.add(column);
        if (!had.has(`${card.task.id} ${card.shape}`)) happened.push(...ofCard(card));
      }
      this.wakeFor(name, [firstLook(tasks, time), ...slot.cards.map((card) => card.until)]);
      if (!tasks.length) this.slots.delete(name);
    }
    for (const column of changed) column.shown.value = [...column.cards.values()].sort((a, b) => this.compare(a, b));
    if (changed.size) this.beat.value += 1;
    this.sleep();
    return happened;
  }

  private compare(a: Card, b: Card): number {
    const one = a.task;
    const two = b.task;
    return this.rank(one.service) - this.rank(two.service) || (one.slot ?? 0) - (two.slot ?? 0)
      || (one.created ?? 0) - (two.created ?? 0) || (one.id < two.id ? -1 : 1);
  }

  private wakeFor(slot: string, times: (number | undefined)[]): void {
    const next = Math.min(...times.map((time) => time ?? Infinity));
    if (next === Infinity) this.wakes.delete(slot);
    else this.wakes.set(slot, next);
  }

  private sleep(): void {
    clearTimeout(this.timer);
    if (!this.wakes.size) return;
    const seconds = Math.min(...this.wakes.values()) - now.value;
    this.timer = setTimeout(() => this.wake(), Math.max(seconds, 0.2) * 1000 + 50);
  }

  private wake(): void {
    tick();
    const due = [...this.wakes].filter(([, when]) => when <= now.value).map(([slot]) => slot);
    for (const look of this.beforeChange) look();
    batch(() => this.refresh(new Set(due)));
  }
}
