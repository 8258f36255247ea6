// The deployments and rollbacks that this tab has started. They go on while the user looks at other pages.
import { signal } from '@preact/signals';
import { ApiClient, ApiError, messageOf } from '../api/client';
import { token } from '../api/session';
import { refreshAfter } from '../state/use_resource';
import { type Deployment, type Edit, type EditResult, type ProjectSummary, type Target, call, stackPath } from './project_api';

export interface Operation {
  kind: 'deployment' | 'rollback';
  state: 'working' | 'asking' | 'interrupted' | 'done' | 'unchanged' | 'undone' | 'failed';
  /** Of pulls and builds. */
  output: string;
  warnings: string[];
  error?: string | undefined;
  deployment?: Deployment;
  /** While it is asking: the daemon's questions, and its plan if that has changed. */
  review?: EditResult;
  answer?: (agrees: boolean) => void;
}

const maxOutputChars = 20_000;
const followDelayMs = 500;
/** A deployment outlasts a restart of the daemon and a change of leader. */
const maxFollowFailures = 60;

/** By the project's name. The next user of this tab must not see them. */
export const operations = signal<ReadonlyMap<string, Operation>>(new Map());
token.subscribe(() => { operations.value = new Map(); });

export function setOperation(name: string, operation: Operation | null): void {
  const all = new Map(operations.value);
  if (operation) all.set(name, operation);
  else all.delete(name);
  operations.value = all;
}

export const isBusy = (name: string): boolean => ['working', 'asking'].includes(operations.value.get(name)?.state ?? '');

export const stateOfDeployment = ({ Result = 'open' }: Deployment): Operation['state'] =>
  ({ open: 'working', succeeded: 'done', restored: 'undone', failed: 'failed', superseded: 'failed' } as const)[Result];

type Update = (change: Partial<Operation>) => void;

async function follow(engine: ApiClient, name: string, id: string, update: Update): Promise<void> {
  for (let failures = 0; ;) {
    try {
      const deployment = await engine.get<Deployment>(stackPath(name, `deployments/${id}`));
      update({ deployment, state: stateOfDeployment(deployment) });
      if (stateOfDeployment(deployment) !== 'working') break;
      failures = 0;
    } catch (error) {
      failures += 1;
      if (failures > maxFollowFailures) throw new Error(messageOf(error), { cause: error });
    }
    await new Promise((resolve) => setTimeout(resolve, followDelayMs));
  }
  // Without this receipt, a failure also raises an alert, which does no harm.
  if (!document.hidden) await engine.post(stackPath(name, `dismiss?id=${id}&received=1`)).catch(() => undefined);
}

/** Resolves with whether it has succeeded. */
async function run(name: string, kind: Operation['kind'], work: (update: Update, current: () => Operation) => Promise<void>): Promise<boolean> {
  let operation: Operation = { kind, state: 'working', output: '', warnings: [] };
  const update: Update = (change) => setOperation(name, operation = { ...operation, ...change });
  update({});
  await refreshAfter(work(update, () => operation).catch((error: unknown) => update(error instanceof ApiError ? { state: 'failed', error: error.message } : { state: 'interrupted' })));
  return operation.state === 'done' || operation.state === 'unchanged';
}

/** What the user has agreed to by starting an operation. */
export type Agreement = Pick<EditResult, 'Digest' | 'Questions'>;

/** Repeats a request until the user has agreed to its plan and its consequences. Resolves with null if they decline, or if it fails. */
async function agree(name: string, request: (consent: object) => Promise<EditResult>, { Digest, Questions = [] }: Agreement, update: Update): Promise<EditResult | null> {
  for (let consent = { Shown: Digest, Accepted: Questions }; ;) {
    const result = await request(consent);
    update({ warnings: result.Warnings ?? [] });
    if (result.Error) {
      update({ state: 'failed', error: result.Error });
      return null;
    }
    if (!result.Stale && !result.Questions?.length) return result;
    if (!await new Promise<boolean>((answer) => update({ state: 'asking', review: result, answer }))) {
      setOperation(name, null);
      return null;
    }
    consent = { Shown: result.Digest ?? consent.Shown, Accepted: [...consent.Accepted, ...result.Questions ?? []] };
    update({ state: 'working' });
  }
}

export function deploy(engine: ApiClient, target: Target, edit: Edit, agreement: Agreement): Promise<boolean> {
  return run(target.Name, 'deployment', async (update, current) => {
    const onOutput = (text: string) => update({ output: (current().output + text).slice(-maxOutputChars) });
    const result = await agree(target.Name, (consent) => call(engine, target, 'deploy', { ...edit, ...consent }, { onOutput }), agreement, update);
    if (result?.Deployment) await follow(engine, target.Name, result.Deployment, update);
    else if (result) update({ state: 'unchanged' });
  });
}

interface StackStep {
  told?: string;
  warning?: string;
  done?: boolean;
  fault?: { message: string; undone?: boolean };
}

/** Only `panal ui` has the user's registry credentials, so it deploys a stack that needs them. It takes a single file. */
export function deployWithCredentials(engine: ApiClient, target: Target, edit: Edit, agreement: Agreement): Promise<boolean> {
  return run(target.Name, 'deployment', async (update, current) => {
    if (!await agree(target.Name, (consent) => call(engine, target, 'preview', { ...edit, ...consent }), agreement, update)) return;
    await new ApiClient('/stacks').follow<StackStep>('/deploy', { stack: target.Name, text: edit.Files?.[0]?.Text, values: edit.Variables }, ({ told, warning, done, fault }) => {
      if (told) update({ output: `${current().output}${told}\n` });
      if (warning) update({ warnings: [...current().warnings, warning] });
      if (done) update({ state: 'done' });
      if (fault) update({ state: fault.undone ? 'undone' : 'failed', error: fault.message });
    });
    if (current().state === 'working') update({ state: 'interrupted' });
  });
}

/** A home refuses a rollback that has a consequence, unless it has got the user's consent first. */
export function rollBack(engine: ApiClient, { Name: name, Kind }: ProjectSummary, revision: number, returnsData: boolean, agreement: Agreement): Promise<boolean> {
  return run(name, 'rollback', async (update) => {
    const prepare = (consent: object) => call<EditResult>(engine, { Name: name }, 'deploy', { To: revision, Data: returnsData, ...consent });
    if (Kind === 'project' && !await agree(name, prepare, agreement, update)) return;
    const { ID, Warnings } = await engine.post<{ ID?: string; Warnings?: string[] }>(stackPath(name, `rollback?revision=${revision}&follow=1&wait=1`));
    update({ warnings: Warnings ?? [], state: ID ? 'working' : 'unchanged' });
    if (ID) await follow(engine, name, ID, update);
  });
}
