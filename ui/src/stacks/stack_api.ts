// The client for the /stacks routes. `panal ui` parses and deploys the Compose file (see docs/web-ui.md).
import { signal } from '@preact/signals';
import { ApiClient, ApiError } from '../api/client';

export interface Variable {
  name: string;
  /** The default in the file. Without one, the variable is required. */
  fallback?: string;
  missing: boolean;
  secret: boolean;
}

export interface StackError {
  message: string;
  line?: number;
  column?: number;
  /** The file refers to other files, so it can only be deployed from a terminal. */
  needs_files?: boolean;
  /** The deployment has failed, and the earlier versions work again. */
  undone?: boolean;
  /** The connection ended before the result, so the operation may still succeed. */
  isDisconnected?: boolean;
}

export interface PlanEntry {
  act: 'create' | 'update' | 'keep' | 'remove' | 'stuck';
  kind: 'service' | 'network' | 'secret' | 'config';
  name: string;
  image?: string;
  changes?: { field: string; before: string; after: string; detail?: string }[];
  /** The tasks that the change replaces, if the daemon has predicted them. */
  restarts?: string[];
  runs_job?: boolean;
  /** Why the swarm would reject the change. */
  error?: string;
}

export interface StackPreview {
  variables: Variable[];
  warnings: string[];
  plan?: PlanEntry[];
  fault?: StackError;
}

export interface StackExport {
  text: string;
  /** What a deployment of the text would change, because a stack file cannot express it. */
  plan?: PlanEntry[];
  /** Why the plan is unknown. */
  fault?: StackError;
}

export interface RevisionPlan {
  plan: PlanEntry[];
  warnings?: string[];
}

/** A Compose file that is being edited. The swarm does not store it, so a reload discards it. */
export interface Draft {
  text: string;
  /** The name of the file that the user chose. */
  file: string;
  values: Record<string, string>;
  prune: boolean;
  login: boolean;
  /** The export that the text started from, until it is deployed. */
  exported?: StackExport | undefined;
}

export const emptyDraft: Draft = { text: '', file: '', values: {}, prune: false, login: false };

/** Keyed by stack name, with '' for a new stack. */
export const drafts = signal<ReadonlyMap<string, Draft>>(new Map());

export function saveDraft(stack: string, draft: Draft | null): void {
  const all = new Map(drafts.value);
  if (draft) all.set(stack, draft);
  else all.delete(stack);
  drafts.value = all;
}

const server = new ApiClient('/stacks');

/** Empty values are omitted, so that the file's defaults apply. */
const bodyOf = (stack: string, { text, values, prune, login }: Draft) => ({
  stack, text, prune, login, values: Object.fromEntries(Object.entries(values).filter(([, value]) => value)),
});

export const previewStack = (stack: string, draft: Draft): Promise<StackPreview> => server.post('/look', bodyOf(stack, draft));
export const exportStack = (stack: string): Promise<StackExport> => server.post('/export', { stack });

const planOf = (path: string, stack: string, revision: number): Promise<RevisionPlan> => server.post(path, { stack, revision: String(revision) });

export const diffRevision = (stack: string, revision: number): Promise<RevisionPlan> => planOf('/diff', stack, revision);
export const previewRollback = (stack: string, revision: number): Promise<RevisionPlan> => planOf('/preview-rollback', stack, revision);

interface Step {
  told?: string;
  warning?: string;
  done?: boolean;
  fault?: StackError;
}

export interface Line {
  text: string;
  isWarning: boolean;
}

/** Resolves with the error, or null on success. */
async function follow(path: string, body: unknown, onLine: (line: Line) => void): Promise<StackError | null> {
  let last: Step = {};
  const onStep = (step: Step) => {
    if (step.told) onLine({ text: step.told, isWarning: false });
    if (step.warning) onLine({ text: step.warning, isWarning: true });
    if (step.done || step.fault) last = step;
  };
  try {
    await server.follow<Step>(path, body, onStep);
  } catch (error) {
    return { message: error instanceof Error ? error.message : String(error), isDisconnected: !(error instanceof ApiError) };
  }
  return last.done ? null : last.fault ?? { message: 'panal ui has ended', isDisconnected: true };
}

export const deploy = (stack: string, draft: Draft, onLine: (line: Line) => void): Promise<StackError | null> => follow('/deploy', bodyOf(stack, draft), onLine);
export const rollBack = (stack: string, revision: number, onLine: (line: Line) => void): Promise<StackError | null> => follow('/rollback', { stack, revision: String(revision) }, onLine);
export const remove = (stack: string, onLine: (line: Line) => void): Promise<StackError | null> => follow('/remove', { stack }, onLine);
