// The mock's off-site backups. A backup finishes at once.
import type { BackupStatus } from '../src/resources/backups';
import type { Backup, BackupItem, Restored } from '../src/resources/restore_form';
import type { MockResponse } from './routes';

function itemsOf({ Time }: Backup): BackupItem[] {
  const Copy = { Snapshot: '0123abcd', Time, SizeBytes: 41_000_000 };
  return [
    { ID: 'item1', Kind: 'local volume', Name: 'datos', Node: 'oficina', Copy },
    { ID: 'item2', Kind: 'local volume', Name: 'datos', Node: 'laptop-ana', Vanished: 'removed', Copy: { ...Copy, Time: Date.UTC(2026, 1, 1, 3) * 1e6 } },
    { ID: 'item3', Kind: 'image', Name: 'tienda:1', Copy },
  ];
}

export class MockBackups {
  readonly status: BackupStatus = { Target: '', Keep: 'daily:7', Paused: false, State: { Activity: '', ServedBackup: 0, Last: { Error: '', SizeBytes: 0, Gaps: [], Uncovered: [], Warnings: [] } } };
  list: Backup[] = [];

  handle(route: string, body: unknown): MockResponse {
    if (route === '') return { status: 200, body: this.status };
    if (route === '/list') return { status: 200, body: this.list };
    if (route === '/run') {
      Object.assign(this.status.State.Last, { StartedAt: Date.now() * 1e6, SizeBytes: 123_000_000 });
      return { status: 200, body: ++this.status.State.ServedBackup };
    }
    const { ID, Name } = body as { ID: string; Name?: string };
    const Items = this.list.filter((backup) => backup.ID === ID).flatMap(itemsOf);
    if (route === '/show') return { status: 200, body: { Items } };
    const item = Items.find((other) => other.ID === Name);
    if (!item || item.Vanished) return { status: 409, body: { message: 'the node is down' } };
    return { status: 200, body: { Name: item.Name, Node: item.Node ?? '', Time: item.Copy.Time, Previous: `${item.Name}-before-restore-1` } satisfies Restored };
  }
}
